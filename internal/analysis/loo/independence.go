package loo

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// probeRows is a prime number of rows, which no other axis is likely to have.
const probeRows = 10_007

// IndependentRows returns an error unless the likelihood of each row depends only on that row and on parameters that all
// rows share. A subset of the rows can then be evaluated or predicted without the others. It reads no data.
func IndependentRows(m prepared.Model, run *store.Run) error {
	otherLength := func(c model.Column) bool { return len(c.Shape) == 0 || c.Shape[0] != m.Columns[0].Shape[0] }
	if len(m.Columns) == 0 || slices.ContainsFunc(m.Columns, otherLength) {
		return errors.New("the data are not one table")
	}
	s, err := ungrouped(m.Subset(prepared.Resized(m.Columns, probeRows)), run, false)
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
	var columns []int
	for i := 1; i < len(s.program.In); i++ {
		columns = append(columns, i)
	}
	for i, name := range s.Sites() {
		if shape := s.describe(i).Shape; len(shape) == 0 || shape[0] != probeRows {
			return fmt.Errorf("%s does not have an observation for each row", name)
		}
		sum, err := tensor.TraceLike(s.program, func(args []tensor.Value) []tensor.Value {
			return []tensor.Value{s.program.ApplyWith(nil, args...)[resultsPerSite*i].Sum()}
		})
		if err == nil {
			_, err = reduce.CutStreamed(simplify.Exact(sum), columns) // drops the unused bijectors, which may count rows
		}
		if err != nil {
			return err
		}
	}
	return nil
}
