package stan

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"sort"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestAskCmdStanSolvers draws random problems of solverProgram, and records them with CmdStan 2.39's errors.
const (
	solverProgram = "testdata/solvers/problems.stan"
	solverRecords = "testdata/solvers/cmdstan.json"
)

var solverNames = []string{1: "rk45", "ckrk", "adams", "bdf", "dae", "newton", "powell", "integrate_1d"}

// solverProblems are problems that differ only in the parameters of solverProgram.
type solverProblems struct {
	Solver, Family, Times int
	Steps                 int          // 0, or the smallest max_num_steps with which Stan solves the only problem
	Parameters            [][4]float64 // of each problem
	Errors                []float64    // Stan's, in multiples of the tolerance; -1 where it fails
}

func (g solverProblems) data() model.Data {
	return model.Data{"solver": g.Solver, "family": g.Family, "T": g.Times, "steps": g.Steps}
}

// TestSolversAgainstStan checks that drey solves what Stan solves, within the tolerance or ten times Stan's error.
func TestSolversAgainstStan(t *testing.T) {
	text, err := os.ReadFile(solverProgram)
	records, missing := os.ReadFile(solverRecords)
	var groups []solverProblems
	if err := errors.Join(err, missing, json.Unmarshal(records, &groups)); err != nil || len(groups) == 0 {
		t.Fatal("no problems:", err)
	}
	p, err := Read(string(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, g := range groups {
		t.Run(fmt.Sprintf("%s/family=%d/times=%d/steps=%d", solverNames[g.Solver], g.Family, g.Times, g.Steps), func(t *testing.T) {
			errorAt := lastOutput(t, p, g.data())
			for i, stans := range g.Errors[:min(len(g.Errors), require.Size(2, len(g.Errors)))] {
				got := errorAt(g.Parameters[i][:])
				t.Logf("p = %v: error %.3g, Stan's %.3g", g.Parameters[i], got, stans)
				if stans >= 0 && !(got <= max(1, 10*stans)) {
					t.Error("that is too large")
				} else if g.Solver > 5 && got > 1 {
					t.Error("a root or an integral must be accurate or NaN, whatever Stan's is")
				}
			}
		})
	}
}

// lastOutput compiles a program, and returns its last generated quantity as a function of the position.
func lastOutput(t *testing.T, p *Program, data model.Data) func(position []float64) float64 {
	m, err := p.Function().New(model.F64, "problems", data)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{Chains: true})
	if err != nil {
		t.Fatal(err)
	}
	program, err := compiled.Open(wasm.Engine{}, b.Constrain, m.Columns)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { program.Close() })
	return func(position []float64) float64 {
		out, err := program.Call(tensor.ArrayOf(tensor.F64, []int{len(position)}, position))
		if err != nil {
			t.Fatal(err)
		}
		return out[len(out)-1].Float64s()[0]
	}
}

// TestAskCmdStanSolvers rewrites solverRecords if -cmdstan is given.
func TestAskCmdStanSolvers(t *testing.T) {
	if *askCmdStan == "" {
		return
	}
	if os.Getenv("CMDSTAN") == "" {
		require.Skip(t, "cmdstan", "no CmdStan: set CMDSTAN")
	}
	text, err := os.ReadFile(solverProgram)
	if err != nil {
		t.Fatal(err)
	}
	program := buildWithCmdStan(t, "problems", string(text))
	var lines []string
	record := func(g solverProblems) {
		for _, p := range g.Parameters {
			g.Errors = append(g.Errors, stansError(t, program, g, p))
		}
		line, _ := json.Marshal(g)
		lines = append(lines, string(line))
	}
	for _, g := range randomSolverProblems(rand.New(rand.NewPCG(1, 1))) {
		record(g)
		if g.Solver > 4 || g.Times > 2 {
			continue
		}
		g.Parameters = g.Parameters[:1]
		g.Steps = 1 + sort.Search(1<<17, func(n int) bool {
			limited := g
			limited.Steps = n + 1
			return stansError(t, program, limited, g.Parameters[0]) >= 0
		})
		record(g)
	}
	write(t, solverRecords, "[\n"+strings.Join(lines, ",\n")+"\n]\n")
}

// randomSolverProblems returns twelve problems for each solver and family, with scales from 10⁻⁹ to 10⁹.
func randomSolverProblems(r *rand.Rand) (groups []solverProblems) {
	scale := func() float64 { return threeDigits(math.Pow(10, 18*r.Float64()-9)) }
	for solver := 1; solver < len(solverNames); solver++ {
		families := 5
		if solverNames[solver] == "integrate_1d" {
			families = 8
		}
		for family := 1; family <= families; family++ {
			g := solverProblems{Solver: solver, Family: family, Times: []int{1, 30, 2, 2000}[(solver+family)%4]}
			for range 12 {
				g.Parameters = append(g.Parameters, [4]float64{scale(), scale(), threeDigits(r.Float64()), threeDigits(r.Float64())})
			}
			g.Parameters[1][0] = 1e-9
			g.Parameters[2][0] = 1e9
			groups = append(groups, g)
		}
	}
	return groups
}

func threeDigits(x float64) float64 {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.3g", x), 64)
	return rounded
}

// stansError runs CmdStan's executable on one problem. It returns -1 if that fails, or takes more than 10 CPU seconds.
func stansError(t *testing.T, program string, g solverProblems, p [4]float64) float64 {
	values := g.data()
	values["p"] = p
	input, _ := json.Marshal(values)
	write(t, program+".json", string(input))
	const script = `ulimit -t 10; exec "$0" sample algorithm=fixed_param num_samples=1 data file="$0.json" init="$0.json" output file="$0.csv"`
	if exec.Command("sh", "-c", script, program).Run() != nil {
		return -1
	}
	table, err := os.ReadFile(program + ".csv")
	if err != nil {
		t.Fatal(err)
	}
	for row := range strings.Lines(string(table)) {
		x, err := strconv.ParseFloat(strings.TrimSpace(row[strings.LastIndex(row, ",")+1:]), 64)
		if err == nil && x < math.Inf(1) {
			return threeDigits(x)
		}
	}
	return -1
}
