package plan

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// dataCheck finds observations outside the supports of their sites. It runs on the direct evaluator, with the columns that matter to it: a support
// seldom depends on covariates, which can be most of the data.
type dataCheck struct {
	bundle *model.Bundle
	all    *onData // nil where nothing has to be checked
}

func newDataCheck(b *model.Bundle) (*dataCheck, error) {
	if len(b.DataCheck.Out) == 0 {
		return &dataCheck{bundle: b}, nil
	}
	f, err := allInside(b.DataCheck)
	if err != nil {
		return nil, err
	}
	all := newOnData(f, 1)
	if len(all.columns) == 0 { // any data will do
		out, err := all.run([]*tensor.Array{anywhere(b)}, nil)
		if err != nil || out[0].Bits[0] != 0 {
			return &dataCheck{bundle: b}, err
		}
	}
	return &dataCheck{b, all}, nil
}

// anywhere is a position: a support that the data decide is the same at all.
func anywhere(b *model.Bundle) *tensor.Array {
	return tensor.NewArray(b.DataCheck.In[0].DType, b.DataCheck.In[0].Shape)
}

// run returns an error for the first observation of a model that is outside.
func (c *dataCheck) run(m *model.Model) error {
	if c.all == nil {
		return nil
	}
	out, err := c.all.run([]*tensor.Array{anywhere(c.bundle)}, m.Columns)
	if err != nil || out[0].Bits[0] != 0 {
		return err
	}
	which := newOnData(c.bundle.DataCheck, 1)
	if out, err = which.run([]*tensor.Array{anywhere(c.bundle)}, m.Columns); err != nil {
		return err
	}
	return c.bundle.CheckData(out)
}

// checkData returns an error for an observation outside the support of its site.
func checkData(b *model.Bundle, m Model) error {
	if m.Rows != nil {
		return nil // they are checked when they are read
	}
	c, err := newDataCheck(b)
	if err != nil {
		return err
	}
	return c.run(m.Model)
}

// allInside returns the program of a bundle's DataCheck that tells only whether all observations are in their supports: of most, which are
// all numbers, it takes no data.
func allInside(f *tensor.Func) (*tensor.Func, error) {
	return tensor.Trace(f.Name, f.Float, f.In, func(args []tensor.Value) []tensor.Value {
		finite := func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) { // Bind has looked
			if n.Op != tensor.OpIsFinite {
				return nil, false
			}
			i := slices.Index(args, in[0])
			return []tensor.Value{tensor.In(args[0], tensor.Full(true, n.Shape...))}, i >= 0 && f.In[i].Finite
		}
		all := tensor.In(args[0], true)
		for i, v := range f.ApplyWith(finite, args...) {
			if i%2 == 0 { // the others are the observations
				all = all.And(v.All())
			}
		}
		return []tensor.Value{all}
	})
}

// checkStart returns an error for given starting values, one for each of the sites that b was compiled with, that are
// outside the supports of their sites.
func checkStart(b *model.Bundle, m Model, given []*tensor.Array) error {
	if len(b.StartCheck.Out) == 0 {
		return nil
	}
	var lead []*tensor.Array // any key will do
	for _, in := range b.StartCheck.In[:len(b.StartCheck.In)-len(m.Columns)-len(given)] {
		lead = append(lead, tensor.NewArray(in.DType, in.Shape))
	}
	check := newOnData(b.StartCheck, len(lead)+len(given))
	if m.Rows != nil && len(check.columns) > 0 { // chains that can't start there say so
		return nil
	}
	out, err := check.run(append(lead, given...), m.Columns)
	if err != nil {
		return err
	}
	return b.CheckStart(out)
}

// onData is a program of a model's bundle that is evaluated here.
type onData struct {
	f       *tensor.Func
	columns []int // of the model, those that it takes
}

// newOnData returns a program that takes so many parameters before the data columns.
func newOnData(f *tensor.Func, lead int) *onData {
	f, kept := simplify.Used(f, lead)
	for i := range kept {
		kept[i] -= lead
	}
	return &onData{f, kept}
}

// run evaluates the program for lead and a model's columns.
func (p *onData) run(lead []*tensor.Array, columns []model.Column) ([]*tensor.Array, error) {
	in := lead
	for _, i := range p.columns {
		in = append(in, columns[i].Array())
	}
	return eval.Run(p.f, in)
}
