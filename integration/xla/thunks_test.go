package xla_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// thunk is a step of XLA's GPU runtime: a kernel, a library call, a copy, a loop, a branch or a CUDA graph.
type thunk struct {
	kind    string
	inGraph bool
	regions [][]*thunk // the condition and body of a loop, the branches, or the contents of a graph
}

var thunkLine = regexp.MustCompile(`^( *)\d+: k(\w+)`)

// parseThunks reads XLA's listing of thunks, in which nesting is shown by indentation and regions have labels.
func parseThunks(text string) *thunk {
	type open struct {
		*thunk
		indent int
	}
	root := &thunk{}
	stack := []open{{root, -1}}
	for line := range strings.Lines(strings.ReplaceAll(text, "No thunks.", "\n")) {
		indent := len(line) - len(strings.TrimLeft(line, " "))
		m, label := thunkLine.FindStringSubmatch(line), strings.HasSuffix(strings.TrimSpace(line), ":")
		if m == nil && !label {
			continue
		}
		first := strings.TrimSpace(line) == "condition:" // which is not indented
		for !first && stack[len(stack)-1].indent >= indent {
			stack = stack[:len(stack)-1]
		}
		parent := stack[len(stack)-1].thunk
		if label || len(parent.regions) == 0 {
			parent.regions = append(parent.regions, nil)
		}
		if !label {
			t, last := &thunk{kind: m[2], inGraph: parent.inGraph || parent.kind == "CommandBuffer"}, len(parent.regions)-1
			parent.regions[last] = append(parent.regions[last], t)
			stack = append(stack, open{t, indent})
		}
	}
	return root
}

// readThunks reads the thunks of the one program in a dump.
func readThunks(t testing.TB, dump string) *thunk {
	t.Helper()
	for _, name := range []string{"*.thunk_sequence_after_thunk_passes.txt", "*.thunk_sequence.txt"} {
		if files, _ := filepath.Glob(filepath.Join(dump, name)); len(files) == 1 {
			text, err := os.ReadFile(files[0])
			if err != nil {
				t.Fatal(err)
			}
			return parseThunks(string(text))
		}
	}
	t.Fatalf("%s has no listing of thunks", dump)
	return nil
}

// iteration is the cost of one iteration of a loop. Inner loops count once.
type iteration struct {
	host    int // loops and branches for which the host waits for a result, including the loop itself
	kernels int // kernels and library calls, if every branch takes its shorter side
	most    int // likewise, on the longer side
	copies  int // copies within the device's memory, on the shorter side
}

func (a iteration) plus(b iteration) iteration {
	return iteration{a.host + b.host, a.kernels + b.kernels, a.most + b.most, a.copies + b.copies}
}

func (t *thunk) cost() iteration {
	var sum iteration
	var sides []iteration
	for _, region := range t.regions {
		var side iteration
		for _, inner := range region {
			side = side.plus(inner.cost())
		}
		sum, sides = sum.plus(side), append(sides, side)
	}
	switch t.kind {
	case "Conditional":
		short := slices.MinFunc(sides, func(a, b iteration) int { return a.kernels - b.kernels })
		long := slices.MaxFunc(sides, func(a, b iteration) int { return a.most - b.most })
		sum.kernels, sum.copies, sum.most = short.kernels, short.copies, long.most
		fallthrough
	case "While":
		if !t.inGraph {
			sum.host++
		}
	case "Copy", "Memzero", "Memset32BitValue":
		sum.copies++
	default:
		if len(t.regions) == 0 {
			sum.kernels, sum.most = 1, 1
		}
	}
	return sum
}

// mainLoop returns the loop with the most kernels among the outermost ones within t, or nil if there is none.
func (t *thunk) mainLoop() *thunk {
	var best *thunk
	for _, inner := range slices.Concat(t.regions...) {
		if inner.kind != "While" {
			inner = inner.mainLoop()
		}
		if inner != nil && (best == nil || inner.cost().most > best.cost().most) {
			best = inner
		}
	}
	return best
}

func TestThunks(t *testing.T) {
	const listing = `000: kCustomKernel [source | next=001 (1)] before
001: kWhile [prev=000 (1) | sink]
condition:
    002: kCustomKernel [source | sink] any
  body:
    003: kCommandBuffer [source | sink]
        004: kCopy [source | sink] kCopy
        005: kConditional [source | sink]
          false_branch:
            No thunks.          true_branch:
            006: kCustomKernel [source | sink] a
            007: kCublasLtMatmul [source | sink] b
    008: kCustomKernel [source | sink] c
`
	if got, want := parseThunks(listing).mainLoop().cost(), (iteration{host: 1, kernels: 2, most: 4, copies: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}
