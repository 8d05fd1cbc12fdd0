package modeldata

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// DataCheck finds observations outside the support of their sites. It uses the direct evaluator and only the columns
// that it needs: supports rarely depend on covariates, which can be most of the data.
type DataCheck struct {
	bundle *model.Bundle
	all    *hostProgram // nil if nothing needs checking
}

// NewDataCheck returns the check of a bundle's observations.
func NewDataCheck(b *model.Bundle) (*DataCheck, error) {
	if len(b.DataCheck.Out) == 0 {
		return &DataCheck{bundle: b}, nil
	}
	f, err := allInside(b.DataCheck)
	if err != nil {
		return nil, err
	}
	all := newHostProgram(f, 1)
	if len(all.columns) == 0 { // the result does not depend on the data
		out, err := all.run([]*tensor.Array{anyPosition(b)}, nil)
		if err != nil || out[0].Bits[0] != 0 {
			return &DataCheck{bundle: b}, err
		}
	}
	return &DataCheck{b, all}, nil
}

// anyPosition returns an arbitrary position. Supports that depend only on data are the same at every position.
func anyPosition(b *model.Bundle) *tensor.Array {
	return tensor.NewArray(b.DataCheck.In[0].DType, b.DataCheck.In[0].Shape)
}

// Run returns an error for the model's first observation outside its support.
func (c *DataCheck) Run(m *model.Model) error {
	if c.all == nil {
		return nil
	}
	out, err := c.all.run([]*tensor.Array{anyPosition(c.bundle)}, m.Columns)
	if err != nil || out[0].Bits[0] != 0 {
		return err
	}
	which := newHostProgram(c.bundle.DataCheck, 1)
	if out, err = which.run([]*tensor.Array{anyPosition(c.bundle)}, m.Columns); err != nil {
		return err
	}
	return c.bundle.CheckData(out)
}

// CheckSupports returns an error for an observation outside the support of its site.
func (m Model) CheckSupports(b *model.Bundle) error {
	if m.Rows != nil {
		return nil // out-of-core rows are checked as they are read
	}
	c, err := NewDataCheck(b)
	if err != nil {
		return err
	}
	return c.Run(m.Model)
}

// allInside reduces a bundle's DataCheck to a single flag: whether all observations are in their supports. Most
// supports are the real line, and then it reads no data.
func allInside(f *tensor.Func) (*tensor.Func, error) {
	return tensor.Trace(f.Name, f.Float, f.In, func(args []tensor.Value) []tensor.Value {
		finite := func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) { // Bind has already checked
			if n.Op != tensor.OpIsFinite {
				return nil, false
			}
			i := slices.Index(args, in[0])
			return []tensor.Value{tensor.In(args[0], tensor.Full(true, n.Shape...))}, i >= 0 && f.In[i].Finite
		}
		all := tensor.In(args[0], true)
		for i, v := range f.ApplyWith(finite, args...) {
			if i%2 == 0 { // odd results are the observations
				all = all.And(v.All())
			}
		}
		return []tensor.Value{all}
	})
}

// CheckStart returns an error if a given initial value is outside the support of its site. given has one array per site
// that b was compiled with.
func (m Model) CheckStart(b *model.Bundle, given []*tensor.Array) error {
	if len(b.StartCheck.Out) == 0 {
		return nil
	}
	var lead []*tensor.Array // any key will do
	for _, in := range b.StartCheck.In[:len(b.StartCheck.In)-len(m.Columns)-len(given)] {
		lead = append(lead, tensor.NewArray(in.DType, in.Shape))
	}
	check := newHostProgram(b.StartCheck, len(lead)+len(given))
	if m.Rows != nil && len(check.columns) > 0 { // initialisation will report it instead
		return nil
	}
	out, err := check.run(append(lead, given...), m.Columns)
	if err != nil {
		return err
	}
	return b.CheckStart(out)
}

// hostProgram is a program of a model's bundle, evaluated on the host.
type hostProgram struct {
	f       *tensor.Func
	columns []int // the model's columns that it reads
}

// newHostProgram prunes the unused columns of a program, which has lead parameters before them.
func newHostProgram(f *tensor.Func, lead int) *hostProgram {
	f, kept := simplify.Used(f, lead)
	for i := range kept {
		kept[i] -= lead
	}
	return &hostProgram{f, kept}
}

// run evaluates the program on the leading arguments and a model's columns.
func (p *hostProgram) run(lead []*tensor.Array, columns []model.Column) ([]*tensor.Array, error) {
	in := lead
	for _, i := range p.columns {
		in = append(in, columns[i].Array())
	}
	return eval.Run(p.f, in)
}
