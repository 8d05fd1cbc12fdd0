package calibrate

import (
	"errors"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// likelihood evaluates the joint log likelihood of simulated data. Its rank detects errors that leave the ranks of all
// parameters uniform, such as a posterior that ignores some of the data (Modrák et al. 2023).
type likelihood struct {
	latent []model.SiteInfo
	params []tensor.Param // the latent values, the model's columns, and last the simulated observations

	mu      sync.Mutex // guards program
	program *compiled.Evaluator
}

// newLikelihood returns the log likelihood of the variant m, whose model has the bundle b. It returns nil if the model
// has none, or if the generator does not simulate all its latent sites.
func newLikelihood(m modeldata.Model, b *model.Bundle, g *generator) (*likelihood, error) {
	latent := latentSites(b)
	if slices.ContainsFunc(latent, func(s model.SiteInfo) bool { return !g.has(s) }) {
		return nil, nil
	}
	pointwise, unavailable := b.LogLikelihood(m.Model)
	if unavailable != nil {
		return nil, nil
	}
	f, err := tensor.TraceLike(pointwise, func(args []tensor.Value) []tensor.Value {
		sum := tensor.ZerosLike(args[0]).Sum()
		for i, terms := range pointwise.ApplyWith(nil, args...) {
			if s := b.Manifest.Site(pointwise.Out[i].Name); s != nil && s.Kind == model.Observed {
				sum = sum.Add(terms.Sum())
			}
		}
		return []tensor.Value{sum}
	})
	if err != nil {
		return nil, err
	}
	program, err := compiled.NewEvaluator(engines.Host(), f, m.Columns...)
	if err != nil {
		return nil, err
	}
	return &likelihood{latent: latent, params: f.In, program: program}, nil
}

// close frees the program. l may be nil.
func (l *likelihood) close() error {
	if l == nil {
		return nil
	}
	return l.program.Close()
}

// evaluate returns the log likelihood of simulated data at the true values, and at RankDraws of the draws.
func (l *likelihood) evaluate(d results.Draws, truth map[string][]float64, data [][]float64) (atTruth float64, atDraws []float64, err error) {
	points, err := thinned(d, l.latent, RankDraws)
	if err != nil {
		return 0, nil, err
	}
	var last [][]float64
	for _, s := range l.latent {
		last = append(last, truth[s.Name])
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, values := range data {
		err = errors.Join(err, l.program.PutFloats(len(l.params)-len(data)+i, values))
	}
	for _, point := range append(points, last) {
		if err = errors.Join(err, l.program.PutFloats(0, slices.Concat(point...)), l.program.Run()); err != nil {
			return 0, nil, err
		}
		atDraws = append(atDraws, l.program.Results()[0].Float64s()[0])
	}
	return atDraws[RankDraws], atDraws[:RankDraws], nil
}
