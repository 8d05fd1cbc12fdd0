package cmdstan

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// untimed returns the wasm engine without a time limit for loops, which CmdStan does not have either.
func untimed() engine.Engine { return watchdog.Untimed(engines.Host()) }

// runner runs a program repeatedly on one thread.
type runner struct{ session *compiled.Session }

// compile compiles a function and binds its last parameters to the given data columns.
func compile(f *tensor.Func, columns []dataset.Column) (*runner, error) {
	session, err := compiled.Open(untimed(), f, columns)
	return &runner{session}, err
}

// close frees memory. Errors are ignored, since the process is about to exit.
func (c *runner) close() { _ = c.session.Close() }

// run sets the first parameters, leaving those that are nil unchanged, and returns the elements of all results.
func (c *runner) run(in ...[]float64) (out [][]float64, err error) {
	args := make([]*tensor.Array, len(in))
	for i, x := range in {
		if p := c.session.Param(i); x != nil {
			args[i] = tensor.ArrayOf(p.DType, p.Shape, x)
		}
	}
	results, err := c.session.Call(args...)
	for _, a := range results {
		out = append(out, a.Float64s())
	}
	return out, err
}

// outputs computes the rows of a chain's CSV file.
type outputs struct {
	*runner
	variables       []stan.Variable
	draws           int     // rows so far; each gets its own random numbers
	rejected        float64 // the code of the last draw, for stan.Instance.Rejection
	reportRejection func(rejected float64)
}

// allConstrained and allUnconstrained say on which scale an outputs takes the parameters.
func allConstrained(string) bool   { return true }
func allUnconstrained(string) bool { return false }

// outputs returns an outputs that takes constrained values of the parameters for which given is true, and unconstrained
// values of the others.
func (r *run) outputs(c chain, given func(string) bool) (*outputs, error) {
	rows, err := r.outputRunner(given)
	if err != nil {
		return nil, err
	}
	seed := tensor.NewArray(tensor.U64, nil)
	seed.Bits[0] = c.seed
	told := map[float64]bool{0: true}
	tell := func(rejected float64) { // clients look for "Exception"
		if !told[rejected] {
			told[rejected] = true
			r.printf("Exception: %s. The generated quantities of such draws are NaN.\n", r.instance.Rejection(rejected))
		}
	}
	return &outputs{runner: rows, variables: r.instance.Variables, reportRejection: tell}, rows.session.Put(0, engine.Bytes(seed))
}

// compute returns the elements of all variables in row-major order, and the unconstrained position.
func (o *outputs) compute(parameters [][]float64) (variables [][]float64, position []float64, err error) {
	out, err := o.run(append([][]float64{nil, {float64(o.draws)}, nil}, parameters...)...)
	if err != nil {
		return nil, nil, err
	}
	o.draws, o.rejected = o.draws+1, out[len(out)-1][0]
	n := len(o.variables)
	return out[:n], slices.Concat(out[n : len(out)-1]...), nil
}

// split splits a position into the unconstrained values of each parameter.
func (l *loadedModel) split(position []float64) (parts [][]float64) {
	for _, v := range l.instance.Of(stan.Parameters) {
		n := tensor.NumElements(v.Unconstrained)
		parts, position = append(parts, position[:n:n]), position[n:]
	}
	return parts
}

// initialValues says where a chain starts.
type initialValues struct {
	radius float64              // parameters without a value are uniform on (-radius, radius), unconstrained
	given  map[string][]float64 // constrained values, in row-major order
}

// readInit interprets the init argument.
func (r *run) readInit(c chain) (initialValues, error) {
	a := r.args.at("init")
	if radius, err := strconv.ParseFloat(a.value, 64); err == nil && radius >= 0 {
		return initialValues{radius: radius}, nil
	}
	path := c.file(a, true)
	all, err := readValues(path)
	if err != nil {
		return initialValues{}, fmt.Errorf("init: %w", err)
	}
	given, err := r.parametersOf(all, path)
	if err == nil {
		err = r.checkInitNames(all, given, path)
	}
	return initialValues{2, given}, err
}

// parametersOf returns the parameter values in the contents of a file, and checks their shapes.
func (r *run) parametersOf(all model.Data, path string) (map[string][]float64, error) {
	out := map[string][]float64{}
	var names []string
	for _, v := range r.instance.Of(stan.Parameters) {
		names = append(names, v.DataName())
	}
	all = stan.SplitComplex(all, names)
	for _, v := range r.instance.Of(stan.Parameters) {
		x, ok := all[v.DataName()]
		if !ok {
			continue
		}
		a, _ := x.(dataset.Array)
		if out[v.Name] = numbersOf(a); len(out[v.Name]) != tensor.NumElements(v.Shape) || len(out[v.Name]) > 1 && !slices.Equal(a.Shape, v.Shape) {
			return nil, fmt.Errorf("%s: %s has the sizes %v there, and is declared with %v", path, v.Name, a.Shape, v.Shape)
		}
	}
	return out, nil
}

func numbersOf(a dataset.Array) []float64 {
	out := slices.Clone(a.F64)
	for _, n := range a.I64 {
		out = append(out, float64(n))
	}
	return out
}

func (s initialValues) has(parameter string) bool { return s.given[parameter] != nil }

// draw returns initial values, in the form that an outputs for s.has takes.
func (s initialValues) draw(parameters []stan.Variable, random *rng.Stream) (out [][]float64) {
	for _, v := range parameters {
		x := s.given[v.Name]
		if x == nil {
			x = make([]float64, tensor.NumElements(v.Unconstrained))
			for i := range x {
				x[i] = s.radius * (2*random.Float64() - 1)
			}
		}
		out = append(out, x)
	}
	return out
}

// random returns the chain's generator for random numbers that are drawn outside compiled programs.
func (c chain) random() *rng.Stream { return rng.NewStream(c.seed, 0, 0, rng.PurposeSimulate, 0) }
