package cmdstan

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// program is one that is compiled.
type program struct {
	f          *tensor.Func
	executable engine.Executable
}

func compileProgram(f *tensor.Func) (*program, error) {
	eng, err := engines.Open(engines.Wasm, 0)
	if err != nil {
		return nil, err
	}
	p := &program{f: simplify.Run(f)}
	if p.executable, err = eng.Compile(p.f, engine.Options{}); err != nil {
		return nil, err
	}
	return p, nil
}

// compiled is a program that one thread runs again and again.
type compiled struct {
	*program
	session engine.Session
	own     bool // nobody else has the program
}

// compile compiles a program whose last parameters are some columns.
func compile(f *tensor.Func, columns []dataset.Column) (*compiled, error) {
	p, err := compileProgram(f)
	if err != nil {
		return nil, err
	}
	c := &compiled{program: p, own: true}
	if c.session, err = p.executable.NewSession(); err != nil {
		return nil, errors.Join(err, p.executable.Close())
	}
	for i, column := range columns {
		if err := c.session.Put(len(f.In)-len(columns)+i, column.Bytes); err != nil {
			c.close()
			return nil, err
		}
	}
	return c, nil
}

// close frees memory, which the end of the process would do too.
func (c *compiled) close() {
	if _ = c.session.Close(); c.own {
		_ = c.executable.Close()
	}
}

// run returns the elements of all results, given those of the first parameters; nil leaves one as it is.
func (c *compiled) run(in ...[]float64) (out [][]float64, err error) {
	for i, x := range in {
		if p := c.f.In[i]; x != nil {
			err = errors.Join(err, c.session.Put(i, engine.Bytes(tensor.ArrayOf(p.DType, p.Shape, x))))
		}
	}
	if err != nil {
		return nil, err
	}
	if err := c.session.Run(); err != nil {
		return nil, err
	}
	for i, p := range c.f.Out {
		raw := make([]byte, engine.SizeOf(p))
		if err := c.session.Get(i, raw); err != nil {
			return nil, err
		}
		out = append(out, engine.ArrayOf(p.DType, p.Shape, raw).Float64s())
	}
	return out, nil
}

// outputs computes the rows of a chain's file.
type outputs struct {
	*compiled
	variables []stan.Variable
	draws     int     // so far: each has random numbers of its own
	rejected  float64 // the last draw, for stan.Direct.Rejection
	tell      func(rejected float64)
}

// What an outputs takes of parameters.
func values(string) bool { return true }
func free(string) bool   { return false }

// outputs returns one that takes the values of the parameters that are given, and unconstrained numbers of the others.
func (r *run) outputs(c chain, given func(string) bool) (*outputs, error) {
	rows, err := r.rowsOf(given)
	if err != nil {
		return nil, err
	}
	seed := tensor.NewArray(tensor.U64, nil)
	seed.Bits[0] = c.seed
	told := map[float64]bool{0: true}
	tell := func(rejected float64) { // clients look for Stan's first word
		if !told[rejected] {
			told[rejected] = true
			r.say("Exception: %s. The generated quantities of such draws are NaN.\n", r.direct.Rejection(rejected))
		}
	}
	return &outputs{compiled: rows, variables: r.direct.Variables, tell: tell}, rows.session.Put(0, engine.Bytes(seed))
}

// of returns the elements of all variables, by rows, and the position of the parameters.
func (o *outputs) of(parameters [][]float64) (variables [][]float64, position []float64, err error) {
	out, err := o.run(append([][]float64{nil, {float64(o.draws)}, nil}, parameters...)...)
	if err != nil {
		return nil, nil, err
	}
	o.draws, o.rejected = o.draws+1, out[len(out)-1][0]
	n := len(o.variables)
	return out[:n], slices.Concat(out[n : len(out)-1]...), nil
}

// split returns the unconstrained numbers of each parameter.
func (r *run) split(position []float64) (parts [][]float64) {
	for _, v := range r.direct.Of(stan.Parameters) {
		n := tensor.NumElements(v.Free)
		parts, position = append(parts, position[:n:n]), position[n:]
	}
	return parts
}

// start is where a chain is to begin.
type start struct {
	radius float64              // of unconstrained numbers, for parameters without a value
	given  map[string][]float64 // values, by rows
}

// start reads the argument init.
func (r *run) start(c chain) (start, error) {
	a := r.args.at("init")
	if radius, err := strconv.ParseFloat(a.value, 64); err == nil && radius >= 0 {
		return start{radius: radius}, nil
	}
	path := c.file(a, true)
	all, err := readValues(path)
	if err != nil {
		return start{}, fmt.Errorf("init: %w", err)
	}
	given, err := r.parametersOf(all, path)
	if err == nil {
		err = r.checkInitNames(all, given, path)
	}
	return start{2, given}, err
}

// parametersOf returns the values that a file has of parameters.
func (r *run) parametersOf(all model.Data, path string) (map[string][]float64, error) {
	out := map[string][]float64{}
	var names []string
	for _, v := range r.direct.Of(stan.Parameters) {
		names = append(names, v.DataName())
	}
	all = stan.Split(all, names)
	for _, v := range r.direct.Of(stan.Parameters) {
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

func (s start) has(parameter string) bool { return s.given[parameter] != nil }

// draw returns what outputs of s.has take.
func (s start) draw(parameters []stan.Variable, random *rng.Stream) (out [][]float64) {
	for _, v := range parameters {
		x := s.given[v.Name]
		if x == nil {
			x = make([]float64, tensor.NumElements(v.Free))
			for i := range x {
				x[i] = s.radius * (2*random.Float64() - 1)
			}
		}
		out = append(out, x)
	}
	return out
}

// random returns a chain's generator of what is drawn outside of programs.
func (c chain) random() *rng.Stream { return rng.NewStream(c.seed, 0, 0, rng.PurposeSimulate, 0) }
