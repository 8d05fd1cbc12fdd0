package loo

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/normal"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// A mean-field approximation ignores correlations, and so understates how far a prior moves a parameter. The derivative
// of a Gaussian approximation's mean is governed by the linear response covariance instead: the inverse of the expected
// negative Hessian of the log density (Giordano, Broderick & Jordan 2018, "Covariances, robustness, and variational
// Bayes"). This file rescales the draws of such a fit to that covariance, on unconstrained space, for the prior check.

const (
	maxResponseDimension = 200      // the correction takes cubic time
	maxResponseBytes     = 16 << 20 // of data, all of which each gradient reads
	minResponseDraws     = 200      // at which the gradient is evaluated; at least 4 per dimension
)

// restrictedGuides are the Gaussian families that cannot represent every covariance.
var restrictedGuides = []string{svi.GuideNormal, svi.GuideLowRank, svi.GuideBatched, svi.GuideBatchedLowRank, svi.GuidePathfinder}

// responseDraws are a fit's draws, rescaled as they are read. Of their arrays only Draw is rescaled.
type responseDraws struct {
	results.Draws
	kept                   []model.SiteInfo // the results of constrain
	unconstrain, constrain *compiled.Evaluator
	positions              *results.Positions // of the uncorrected draws
	response               *linearResponse
	cache                  map[[2]int][][]float64 // the values of kept, by chain and draw
}

// wantsResponse reports whether the draws need the correction, and it is affordable.
func (k *priorChecker) wantsResponse() bool {
	s, bytes := k.draws.Run().Settings, 0
	for _, c := range k.model.Columns {
		bytes += len(c.Bytes)
	}
	dimension := k.bundle.Manifest.Dimension
	return settings.TraitsOf(s.Kernel).Variational && slices.Contains(restrictedGuides, s.Guide) && k.model.Rows == nil &&
		1 < dimension && dimension <= min(maxResponseDimension, k.total/4) && bytes <= maxResponseBytes &&
		len(k.bundle.LogDensity.In) == 1+len(k.model.Columns)
}

// openResponse returns the corrected draws, which the caller has to close.
func (k *priorChecker) openResponse() (_ *responseDraws, err error) {
	b, columns := k.bundle, k.model.Columns
	d := &responseDraws{Draws: k.draws, kept: b.Manifest.Kept(), cache: map[[2]int][][]float64{}}
	defer func() {
		if err != nil {
			err = errors.Join(err, d.Close())
		}
	}()
	if d.unconstrain, err = compiled.NewEvaluator(engines.Host(), b.Unconstrain, columns...); err != nil {
		return nil, err
	}
	if d.positions, err = results.NewPositions(d.unconstrain, b.Unconstrain.In[:len(b.Unconstrain.In)-len(columns)], k.draws); err != nil {
		return nil, err
	}
	if d.constrain, err = compiled.NewEvaluator(engines.Host(), b.Constrain, columns...); err != nil {
		return nil, err
	}
	density, err := compiled.NewEvaluator(engines.Host(), b.LogDensity, columns...)
	if err != nil {
		return nil, err
	}
	defer density.Close()
	var positions, gradients [][]float64
	length := k.draws.Len(store.Sampling)
	for _, draw := range evenly(k.total, max(minResponseDraws, 4*b.Manifest.Dimension)) {
		x, err := d.positions.At(draw/length, draw%length)
		if err == nil {
			err = errors.Join(density.PutFloats(0, x), density.Run())
		}
		if err != nil {
			return nil, err
		}
		positions, gradients = append(positions, x), append(gradients, slices.Clone(density.Results()[1].Float64s()))
	}
	if d.response = newLinearResponse(positions, gradients); d.response == nil {
		return nil, errors.New("the expected Hessian is not negative definite")
	}
	return d, nil
}

// corrected returns the values of the latent sites in a corrected draw, in the order of kept.
func (d *responseDraws) corrected(chain, draw int) ([][]float64, error) {
	if values := d.cache[[2]int{chain, draw}]; values != nil {
		return values, nil
	}
	x, err := d.positions.At(chain, draw)
	if err == nil {
		err = errors.Join(d.constrain.PutFloats(0, d.response.apply(x)), d.constrain.Run())
	}
	if err != nil {
		return nil, err
	}
	values := make([][]float64, len(d.kept))
	for i, result := range d.constrain.Results()[:len(d.kept)] {
		if d.kept[i].IsLatent() {
			values[i] = slices.Clone(result.Float64s())
		}
	}
	d.cache[[2]int{chain, draw}] = values
	return values, nil
}

// Site implements results.Draws.
func (d *responseDraws) Site(name string, phase store.Phase) (results.Array, error) {
	a, err := d.Draws.Site(name, phase)
	i := slices.IndexFunc(d.kept, func(s model.SiteInfo) bool { return s.Name == name && s.IsLatent() })
	if err != nil || i < 0 {
		return a, err
	}
	return responseArray{a, d, i}, nil
}

// Close frees the programs, and leaves the fit's draws open.
func (d *responseDraws) Close() error { return errors.Join(d.unconstrain.Close(), d.constrain.Close()) }

type responseArray struct {
	results.Array
	draws *responseDraws
	index int // in kept
}

func (a responseArray) Draw(dst []float64, chain, draw int) error {
	values, err := a.draws.corrected(chain, draw)
	if err == nil {
		copy(dst, values[a.index])
	}
	return err
}

// linearResponse is the affine map x → mean + L R⁻ᵀ L⁻¹ (x − mean), where L Lᵀ is the covariance of the draws and R Rᵀ
// the negative Hessian in the coordinates that L whitens.
type linearResponse struct {
	draws     normal.Normal // the mean and L
	curvature normal.Normal // R, around 0
}

// newLinearResponse estimates the Hessian by regressing gradients on positions, which is exact for a normal posterior.
// It returns nil if the covariance or the negative Hessian is not positive definite.
func newLinearResponse(positions, gradients [][]float64) *linearResponse {
	n, d := float64(len(positions)), len(positions[0])
	draws, ok := normal.Fit(positions, true)
	if !ok {
		return nil
	}
	vec.Scale(draws.Factor, math.Sqrt((n-1)/n))
	origin := make([]float64, d)
	transposed := normal.Normal{Mean: origin, Factor: draws.Factor, OfPrecision: true} // its Whiten multiplies by Lᵀ
	precision := make([]float64, d*d)
	for k, x := range positions {
		z, g := draws.Whiten(x), transposed.Whiten(gradients[k])
		for i := range d {
			row := precision[i*d : i*d+i+1]
			vec.AddScaled(row, -z[i]/(2*n), g[:i+1])
			vec.AddScaled(row, -g[i]/(2*n), z[:i+1])
		}
	}
	if !lanes.Factor(precision, d) {
		return nil
	}
	return &linearResponse{draws: draws, curvature: normal.Normal{Mean: origin, Factor: precision, OfPrecision: true}}
}

func (t *linearResponse) apply(x []float64) []float64 {
	return t.draws.Transform(t.curvature.Transform(t.draws.Whiten(x)))
}
