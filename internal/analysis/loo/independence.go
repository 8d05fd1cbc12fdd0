package loo

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Prime numbers of rows, which no other axis is likely to have.
const probeRows, otherProbeRows = 10_007, 20_011

// IndependentRows returns an error unless the likelihood of each row depends only on that row and on parameters that all
// rows share. A subset of the rows can then be evaluated or predicted without the others. It reads no data.
func IndependentRows(m modeldata.Model, run *store.Run) error {
	otherLength := func(c model.Column) bool { return len(c.Shape) == 0 || c.Shape[0] != m.Columns[0].Shape[0] }
	if len(m.Columns) == 0 || slices.ContainsFunc(m.Columns, otherLength) {
		return errors.New("the data are not one table")
	}
	s, err := ungrouped(m.Subset(modeldata.Resized(m.Columns, probeRows)), run, false)
	if err != nil || len(s.Sites()) == 0 {
		return errors.New("the model has no pointwise log likelihood for another number of rows")
	}
	for _, site := range s.manifest.Sites {
		if site.IsLatent() && slices.Contains(site.Shape, probeRows) {
			return fmt.Errorf("%s has an element for each row", site.Name)
		}
		if site.Series != "" {
			return fmt.Errorf("the rows of %s are correlated within %s", site.Name, site.Series)
		}
	}
	other, err := ungrouped(m.Subset(modeldata.Resized(m.Columns, otherProbeRows)), run, false)
	if err != nil || !slices.Equal(other.Sites(), s.Sites()) {
		return errRowCount
	}
	for i, name := range s.Sites() {
		if shape := s.describe(i).Shape; len(shape) == 0 || shape[0] != probeRows {
			return fmt.Errorf("%s does not have an observation for each row", name)
		}
		if err := rowwise(s.program, other.program, resultsPerSite*i); err != nil {
			return err
		}
	}
	return nil
}

// IndependentSites is the same check for the deterministic sites with a value per row. m must pass IndependentRows.
func IndependentSites(m modeldata.Model) error {
	b, err := model.Compile(m.Over(modeldata.Resized(m.Columns, probeRows)), model.Options{})
	if err != nil {
		return err
	}
	other, err := model.Compile(m.Over(modeldata.Resized(m.Columns, otherProbeRows)), model.Options{})
	if err != nil || len(other.Manifest.Kept()) != len(b.Manifest.Kept()) {
		return errRowCount
	}
	for i, site := range b.Manifest.Kept() {
		if !slices.Contains(site.Shape, probeRows) {
			continue
		}
		if err := rowwise(b.Constrain, other.Constrain, i); err != nil {
			return fmt.Errorf("%s: %w", site.Name, err)
		}
	}
	return nil
}

var errRowCount = errors.New("the model computes with the number of rows")

// rowwise returns an error unless a result of f is computed row by row. other is f for another number of rows.
func rowwise(f, other *tensor.Func, result int) error {
	var columns []int
	for i := 1; i < len(f.In); i++ {
		columns = append(columns, i)
	}
	sum, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		return []tensor.Value{f.ApplyWith(nil, args...)[result].Float().Sum()}
	})
	if err != nil {
		return err
	}
	// Simplifying drops the unused bijectors, which may count rows.
	if _, err := reduce.CutStreamed(simplify.Exact(sum), columns); err != nil {
		return err
	}
	if !maps.Equal(constantsOf(f.Body.Results[result]), constantsOf(other.Body.Results[result])) {
		return errRowCount
	}
	return nil
}

// constantsOf returns the bits of the floating-point constants that v depends on. Tracing turns the number of rows into one.
func constantsOf(v tensor.Value) map[uint64]bool {
	constants, seen := map[uint64]bool{}, map[*tensor.Node]bool{}
	for pending := []tensor.Value{v}; len(pending) > 0; pending = pending[1:] {
		n := pending[0].Node()
		if seen[n] {
			continue
		}
		seen[n] = true
		if n.Op == tensor.OpConst && n.DType.IsFloat() {
			values, _ := tensor.Static(pending[0])
			for _, x := range values {
				constants[math.Float64bits(x)] = true
			}
		}
		pending = append(pending, n.In...)
		for _, region := range n.Regions {
			pending = append(pending, region.Results...)
		}
	}
	return constants
}
