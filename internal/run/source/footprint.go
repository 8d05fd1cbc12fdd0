package source

// This file judges what streaming would gain and lose.

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/pkg/model"
)

// planCopies is the peak memory of a worker that plans a run in memory, over the size of the table. It is tuned: a linear
// regression on 64 MB takes 5.2 if the worker reads CSV files, and 6.7 if the columns were uploaded.
const planCopies = 7

// PlanBytes estimates the peak memory of a worker that plans a run and holds its table, given the table's size in memory.
func PlanBytes(size int64) int64 { return planCopies * min(size, math.MaxInt64/planCopies) }

// outgrows reports whether a model whose columns are in memory would exceed the given memory during its run, and has
// independent rows that can be streamed instead. A memory of 0 means the free memory.
func outgrows(m modeldata.Model, memory int64) bool {
	table, err := m.Shards()
	if err != nil || shards.Count(table) < 2 {
		return false
	}
	b, err := model.Compile(m.Model, model.Options{})
	if err != nil || b.LogDensity == nil {
		return false // the run reports the error
	}
	needed := fitted.RunBytes(b.LogDensity, shards.Rows(table))
	return needed > cmp.Or(memory, freemem.Bytes()) && loo.IndependentRows(m, nil) == nil
}

// streamsWithoutLoss reports whether a streamed model has independent rows, and would store no site with a value per row.
func streamsWithoutLoss(m modeldata.Model) bool {
	if loo.IndependentRows(m, nil) != nil {
		return false
	}
	b, err := model.Compile(m.Model, model.Options{})
	if err != nil || b.Conditionals != nil { // Gibbs updates keep their rows in the chains
		return false
	}
	return !slices.ContainsFunc(b.Manifest.Kept(), func(s model.SiteInfo) bool { return slices.Contains(s.Shape, m.Rows.Len()) })
}
