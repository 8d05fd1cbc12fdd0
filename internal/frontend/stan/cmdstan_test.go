package stan

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// In the programs in testdata/cmdstan, each line that begins with "if (k == N)" is a test case. The JSON file next to
// each program has the results of CmdStan's log_prob for its cases.
const refereed = "testdata/cmdstan"

var (
	refereedPrograms = []string{"complex", "functions", "language", "rare", "scalars", "types", "vectors"}
	caseLine         = regexp.MustCompile(`(?m)^if \(k == (\d+)\) (.*)$`)
)

// looser gives the tolerances of the cases that don't agree to 10⁻¹⁰, keyed by a substring of the case.
var looser = map[string]float64{
	"ode_rk45_tol":               1e-9, // both sides solve only to a tolerance
	"dae_tol":                    1e-8, // likewise
	"laplace_marginal":           1e-6, // Stan's tolerance for the mode
	"integrate_1d":               1e-8, // Stan's tolerance for each derivative
	"wiener":                     1e-6, // Stan truncates its series there
	"binomial_lcdf(n | r, s, t)": 1e-2, // Stan truncates a slowly converging series; TestIdentities checks all digits
	"gamma_q(":                   1e-6, // Stan truncates the series of the derivative
	"gamma(w)":                   1e-8, // Stan's trigamma has 8 digits
	"spread(a, 2) T":             1e-5, // the derivative of Stan's normal_lcdf has 5 digits
}

// rough lists the cases whose gradient Stan approximates, to four digits or more. Their densities agree, so finite
// differences of the density are the reference for the gradient.
var rough = []string{"normal_lcdf(v", "chi_square_lcdf", "gamma_lcdf", "normal(a, s) T[-t", "ordered_probit", "beta_neg_binomial_lc", "laplace_marginal"}

// points returns the positions at which densities are compared.
func points(dim int) [][]float64 {
	r := rand.New(rand.NewPCG(41, 1))
	out := [][]float64{make([]float64, dim), make([]float64, dim)}
	for i := range dim {
		out[0][i], out[1][i] = math.Round(1200*r.Float64()-600)/500, math.Round(1200*r.Float64()-600)/700
	}
	return out
}

func refereedFile(name string) (string, error) {
	text, err := os.ReadFile(filepath.Join(refereed, name))
	return string(text), err
}

// eachCase calls f for each case with the name of its program, the program's text before the first case, the statement,
// and CmdStan's results.
func eachCase(t *testing.T, f func(t *testing.T, program, head, statement string, want [][]float64)) {
	for _, name := range refereedPrograms {
		t.Run(name, func(t *testing.T) {
			text, err := refereedFile(name + ".stan")
			numbers, missing := refereedFile(name + ".json")
			stored := map[string][][]float64{}
			if err := errors.Join(err, missing, json.Unmarshal([]byte(numbers), &stored)); err != nil {
				t.Fatal(err)
			}
			for _, c := range caseLine.FindAllStringSubmatch(text, -1) {
				t.Run(c[1], func(t *testing.T) {
					defer func() {
						if t.Failed() {
							t.Log(c[2])
						}
					}()
					if stored[c[2]] == nil {
						t.Fatal("CmdStan has not seen this case: make test-cmdstan")
					}
					f(t, name, text[:caseLine.FindStringIndex(text)[0]], c[2], stored[c[2]])
				})
			}
		})
	}
}

func has(statement string, words ...string) bool {
	return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(statement, w) })
}

func agrees(statement string, got, want float64) bool {
	tolerance := 1e-10
	for word, x := range looser {
		if has(statement, word) {
			tolerance = max(tolerance, x)
		}
	}
	return math.Abs(got-want) <= tolerance*(1+math.Abs(want))
}

// TestAsCmdStan compares log densities, including constants, and their gradients with CmdStan's.
func TestAsCmdStan(t *testing.T) {
	eachCase(t, func(t *testing.T, program, head, statement string, want [][]float64) {
		d, err := readDensity(head+statement+"\n}", model.Data{"k": 0})
		if err != nil {
			t.Fatal(err)
		}
		order := stansOrder(t, head)
		for i, point := range points(d.dim) {
			q := make([]float64, d.dim)
			for j, at := range order {
				q[at] = point[j]
			}
			log, gradient := d.at(t, q)
			if !agrees(statement, log, want[i][0]) {
				t.Errorf("log density %v, CmdStan has %v", log, want[i][0])
			}
			for j, at := range order {
				if has(statement, rough...) && want[i][j+1] != 0 && math.Abs(gradient[at]-want[i][j+1]) < 1e-4*(1+math.Abs(gradient[at])) {
					if slope := d.slope(t, q, at); math.Abs(gradient[at]-slope) > 1e-9*(1+math.Abs(slope)) {
						t.Fatalf("element %d of the gradient is %v, finite differences have %v", j+1, gradient[at], slope)
					}
				} else if !agrees(statement, gradient[at], want[i][j+1]) {
					t.Fatalf("element %d of the gradient is %v, CmdStan has %v", j+1, gradient[at], want[i][j+1])
				}
			}
		}
	})
}

// slope returns a derivative by fourth-order central differences, which are accurate to ten digits.
func (d density) slope(t *testing.T, q []float64, element int) float64 {
	const h = 1e-3
	at := func(steps float64) float64 {
		moved := slices.Clone(q)
		moved[element] += steps * h
		log, _ := d.at(t, moved)
		return log
	}
	return (8*(at(1)-at(-1)) - at(2) + at(-2)) / (12 * h)
}

// stansOrder returns, for each of Stan's unconstrained parameters, its index in drey's position.
func stansOrder(t *testing.T, head string) []int {
	p, err := Read(head+"}", refereedFile)
	if err != nil {
		t.Fatal(err)
	}
	d, err := p.With(model.Data{"k": 0})
	if err != nil {
		t.Fatal(err)
	}
	return d.Order()
}

var allCases = flag.Bool("all", false, "have all cases in loops, and not every sixth")

// TestCasesInLoops evaluates cases inside loops, at CmdStan's two points: vectorized, in a scan, and as data.
func TestCasesInLoops(t *testing.T) {
	cases := 0
	eachCase(t, func(t *testing.T, program, head, statement string, want [][]float64) {
		if cases++; program == "types" || has(statement, "target()") || cases%6 != 0 && !*allCases {
			return
		}
		all := points(21)
		head, _, _ = strings.Cut(head, "parameters {")
		head = strings.Replace(head, "data { int k; }", "data { array[2] vector[21] points; }", 1) + "parameters { real zero; }\n"
		data := model.Data{"points": all}
		check := func(strategy, text string, want float64) {
			if got := valueAtZero(t, text, data); !agrees(statement, got, want) {
				t.Errorf("%s: log density %v, CmdStan has %v", strategy, got, want)
			}
		}
		body := "\n#include values.stan\n" + statement + "\n"
		check("vectorized", head+"model { for (turn in 1:2) { vector[21] q = points[turn] + zero;"+body+"} }", want[0][0]+want[1][0])
		check("as data", head+"model { for (turn in 1:2) { vector[21] q = points[turn];"+body+"} }", want[0][0]+want[1][0])
		if has(statement, "ode_", "solve_", "integrate_", "csr_", "dae_", "laplace_") { // these would be unrolled
			return
		}
		check("scan", head+"model { real carried = zero; for (turn in 1:18) { vector[21] q = points[1 + turn % 2] + carried;"+body+"carried *= 2; } }",
			9*(want[0][0]+want[1][0]))
	})
}

// summing is a handler that sums the log density, with all parameters at 0.
type summing struct {
	dryRunHandler
	sum tensor.Value
}

func (h *summing) observe(name string, d dist.Distribution, y tensor.Value) {
	h.factor(name, d.LogProb(y))
}
func (h *summing) factor(_ string, v tensor.Value) { h.sum = h.sum.Add(v.Sum()) }

// valueAtZero returns the log density of a program with unconstrained parameters, without building a model.
func valueAtZero(t *testing.T, text string, data model.Data) float64 {
	t.Helper()
	p, err := Read(text, refereedFile)
	if err != nil {
		t.Fatal(err)
	}
	b, err := p.with(data)
	if err != nil {
		t.Fatal(err)
	}
	f, err := tensor.Trace("sum", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		h := &summing{dryRunHandler{in[0]}, in[0]}
		if err := b.execute(b.newInterpreter(&values.State{Float: tensor.F64, Trace: in[0]}), h); err != nil {
			t.Fatal(err)
		}
		return []tensor.Value{h.sum}
	})
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(f, []*tensor.Array{tensor.NewArray(tensor.F64, nil)})
	if err != nil {
		t.Fatal(err)
	}
	return out[0].Float64s()[0]
}

var askCmdStan = flag.String("cmdstan", "", "a `directory` in which CmdStan, that of $CMDSTAN, builds the programs of "+refereed+" to write their numbers anew")

// TestAskCmdStan records CmdStan's results if -cmdstan is given.
func TestAskCmdStan(t *testing.T) {
	if *askCmdStan == "" {
		return
	}
	if os.Getenv("CMDSTAN") == "" {
		require.Skip(t, "cmdstan", "no CmdStan: set CMDSTAN")
	}
	for _, name := range refereedPrograms {
		t.Run(name, func(t *testing.T) {
			text, _ := refereedFile(name + ".stan")
			program := buildWithCmdStan(t, name, text)
			d := densityOf(t, text[:caseLine.FindStringIndex(text)[0]]+"}", model.Data{"k": 0})
			var lines []string
			for _, c := range caseLine.FindAllStringSubmatch(text, -1) {
				lines = append(lines, fmt.Sprintf("%q: %s", c[2], logProb(t, program, c[1], points(d.dim))))
			}
			write(t, filepath.Join(refereed, name+".json"), "{\n"+strings.Join(lines, ",\n")+"\n}\n")
		})
	}
}

func write(t *testing.T, path, text string) {
	if old, _ := os.ReadFile(path); string(old) == text {
		return // make compares modification times
	}
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

func buildWithCmdStan(t *testing.T, name, text string) (program string) {
	dir, _ := filepath.Abs(*askCmdStan)
	program = filepath.Join(dir, name)
	write(t, program+".stan", text)
	included, _ := filepath.Abs(refereed)
	if out, err := exec.Command("make", "-C", os.Getenv("CMDSTAN"), "O=0", "CXXFLAGS_OPTIM=-O0", "STANCFLAGS=--include-paths="+included, program).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

// logProb returns CmdStan's rows of a log density and its gradient, as JSON.
func logProb(t *testing.T, program, k string, at [][]float64) string {
	numbers, _ := json.Marshal(at)
	write(t, program+"-data.json", `{"k": `+k+"}")
	write(t, program+"-at.json", `{"params_r": `+string(numbers)+"}")
	out, err := exec.Command(program, "log_prob", "unconstrained_params="+program+"-at.json", "data", "file="+program+"-data.json", "output", "file="+program+".csv", "sig_figs=15").CombinedOutput()
	table, missing := os.ReadFile(program + ".csv")
	if err != nil || missing != nil {
		t.Errorf("case %s: %v\n%s", k, errors.Join(err, missing), out[max(0, len(out)-300):])
		return "null"
	}
	rows := slices.DeleteFunc(strings.Split(strings.TrimSpace(string(table)), "\n"), func(row string) bool { return strings.HasPrefix(row, "#") })
	return "[[" + strings.Join(rows[1:], "], [") + "]]"
}
