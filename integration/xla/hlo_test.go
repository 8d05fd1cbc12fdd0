package xla_test

// This file reads the optimised program in XLA's dump, for the bytes that its kernels read and write.

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// instruction is a line of a computation.
type instruction struct {
	name, op string
	bytes    int      // of its results
	operands []int    // their bytes
	called   []string // a loop's condition and body, or the branches
	turns    int      // of a loop, if the compiler knows them
}

// computations are those of a module, by name. The main one is called ENTRY.
type computations map[string][]instruction

var (
	instructionLine = regexp.MustCompile(`^ +(?:ROOT )?%(\S+) = (.*?) ([a-z][a-z-]*)\((.*?)\)(.*)`)
	arrayShape      = regexp.MustCompile(`(?:pred|[a-z]+(\d+))\[([\d,]*)\]`)
	tripCount       = regexp.MustCompile(`"known_trip_count":\{"n":"(\d+)"`)
	reference       = regexp.MustCompile(`%([\w.#-]+)`)
)

// arrayBytes returns the size of each array in a shape, such as "(f64[8,3]{1,0}, pred[8]{0})".
func arrayBytes(text string) (sizes []int) {
	for _, m := range arrayShape.FindAllStringSubmatch(text, -1) {
		bits, _ := strconv.Atoi(m[1])
		bytes := max(1, bits/8)
		for length := range strings.FieldsFuncSeq(m[2], func(r rune) bool { return r == ',' }) {
			n, _ := strconv.Atoi(length)
			bytes *= n
		}
		sizes = append(sizes, bytes)
	}
	return sizes
}

func parseComputations(text string) computations {
	all, sizes, current := computations{}, map[string]int{}, ""
	for line := range strings.Lines(text) {
		m := instructionLine.FindStringSubmatch(line)
		if m == nil {
			current, _, _ = strings.Cut(strings.TrimPrefix(line, "%"), " ")
			continue
		}
		in := instruction{name: m[1], op: m[3]}
		for i, bytes := range arrayBytes(m[2]) {
			sizes[in.name+"#"+strconv.Itoa(i)] = bytes // an operand that is an element of a tuple
			in.bytes += bytes
		}
		sizes[in.name] = in.bytes
		for _, operand := range reference.FindAllStringSubmatch(m[4], -1) {
			in.operands = append(in.operands, sizes[operand[1]])
		}
		for _, callee := range reference.FindAllStringSubmatch(m[5], -1) {
			if all[callee[1]] != nil {
				in.called = append(in.called, callee[1])
			}
		}
		if count := tripCount.FindStringSubmatch(m[5]); count != nil {
			in.turns, _ = strconv.Atoi(count[1])
		}
		all[current] = append(all[current], in)
	}
	return all
}

// readComputations reads the one program in a dump.
func readComputations(t testing.TB, dump string) computations {
	t.Helper()
	files, _ := filepath.Glob(filepath.Join(dump, "*after_optimizations.txt"))
	if len(files) != 1 {
		t.Fatalf("%s has %d optimised programs", dump, len(files))
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	return parseComputations(string(text))
}

// totals returns the sum of a measure over each computation that an instruction calls.
func (c computations) totals(in instruction, measure func(instruction) int) []int {
	sums := make([]int, len(in.called))
	for i, name := range in.called {
		for _, inner := range c[name] {
			sums[i] += measure(inner)
		}
	}
	return sums
}

// moved returns the sizes of the operands and results of the kernels and copies that an instruction stands for. A loop counts
// once, and a branch on its cheaper side. A scatter works in place, so the array that it updates does not count.
func (c computations) moved(in instruction) (sum int) {
	sides := c.totals(in, c.moved)
	switch in.op {
	case "conditional":
		return slices.Min(sides)
	case "call":
		return sides[0]
	case "while":
		return sides[0] + sides[1]
	case "fusion", "custom-call", "copy":
		for _, bytes := range in.operands {
			sum += bytes
		}
		if strings.Contains(in.name, "scatter") && slices.Contains(in.operands, in.bytes) {
			return sum - in.bytes
		}
		return sum + in.bytes
	}
	return 0
}

// stepBytes returns moved for the costliest loop that lies within so many loops, itself included.
func (c computations) stepBytes(loops int) int {
	step := instruction{op: "call", called: []string{"ENTRY"}}
	for range loops {
		body := c[step.called[len(step.called)-1]]
		inner := slices.DeleteFunc(slices.Clone(body), func(in instruction) bool { return in.op != "while" })
		step = slices.MaxFunc(inner, func(a, b instruction) int { return c.moved(a) - c.moved(b) })
	}
	return c.moved(step)
}

// sorts reports whether the program has a sort, of XLA's own or of a library.
func (c computations) sorts() bool {
	for _, list := range c {
		if slices.ContainsFunc(list, func(in instruction) bool { return in.op == "sort" || strings.Contains(in.name, "cub-sort") }) {
			return true
		}
	}
	return false
}

func TestStepBytes(t *testing.T) {
	const module = `%more (p: pred[]) -> pred[] {
  ROOT %p = pred[] parameter(0)
}

%step (q: (f64[100], f32[4,2])) -> f64[100] {
  %q = (f64[100]{0}, f32[4,2]{1,0}) parameter(0)
  %loop_fusion = (s32[3]{0}, /*index=5*/pred[3]{0}) fusion(%q#0, %q#1), kind=kLoop
  ROOT %input_scatter_fusion = f64[100]{0} fusion(%q#0, %q#1), kind=kInput
}

ENTRY %main (a: f64[100]) -> f64[100] {
  %a = f64[100]{0} parameter(0)
  %copy = f64[100]{0} copy(%a)
  ROOT %while = (f64[100]{0}) while(%copy), condition=%more, body=%step
}
`
	if got, want := parseComputations(module).stepBytes(1), (800+32+12+3)+32; got != want {
		t.Errorf("%d bytes, want %d", got, want)
	}
}
