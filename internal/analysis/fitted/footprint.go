package fitted

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/freemem"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// bytesPerValue is the peak memory of a run in memory for each value that rowValues counts: eight copies of a number.
// It is tuned: the logistic regression of the benchmark suite tall takes 52.
const bytesPerValue = 64

// ShouldStream reports whether a model whose columns are in memory would exceed the given memory during its run, and has
// independent rows that can be streamed instead. A memory of 0 means the free memory.
func ShouldStream(m prepared.Model, memory int64) bool {
	table, err := m.Shards()
	if err != nil || shards.Count(table) < 2 {
		return false
	}
	b, err := model.Compile(m.Model, model.Options{})
	if err != nil || b.LogDensity == nil {
		return false // the run reports the error
	}
	needed := bytesPerValue * rowValues(b.LogDensity, shards.Rows(table))
	return needed > cmp.Or(memory, freemem.Bytes()) && loo.IndependentRows(m, nil) == nil
}

// StreamsWithoutLoss reports whether a streamed model has independent rows, and would store no site with a value per row.
func StreamsWithoutLoss(m prepared.Model) bool {
	if loo.IndependentRows(m, nil) != nil {
		return false
	}
	b, err := model.Compile(m.Model, model.Options{})
	if err != nil || b.Conditionals != nil { // Gibbs updates keep their rows in the chains
		return false
	}
	return !slices.ContainsFunc(b.Manifest.Kept(), func(s model.SiteInfo) bool { return slices.Contains(s.Shape, m.Rows.Len()) })
}

// rowValues counts the elements of the arrays over the rows that a run precomputes, such as spline bases: those that
// depend only on the data, and are combined with the position, which is the first parameter of f.
func rowValues(f *tensor.Func, rows int) (count int64) {
	varies := map[*tensor.Node]bool{f.Body.Params[0].Node(): true}
	counted := map[tensor.Value]bool{}
	for _, n := range f.Body.Nodes {
		inputs := n.Inputs()
		if !slices.ContainsFunc(inputs, func(x tensor.Value) bool { return varies[x.Node()] }) {
			continue
		}
		varies[n] = true
		for _, x := range inputs {
			if !varies[x.Node()] && !counted[x] && slices.Contains(x.Shape(), rows) {
				counted[x] = true
				count += int64(x.Size())
			}
		}
	}
	return count
}
