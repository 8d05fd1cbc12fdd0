package loo

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/svi"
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
	if d.unconstrain, err = compiled.NewEvaluator(wasm.Engine{}, b.Unconstrain, columns...); err != nil {
		return nil, err
	}
	if d.positions, err = results.NewPositions(d.unconstrain, b.Unconstrain.In[:len(b.Unconstrain.In)-len(columns)], k.draws); err != nil {
		return nil, err
	}
	if d.constrain, err = compiled.NewEvaluator(wasm.Engine{}, b.Constrain, columns...); err != nil {
		return nil, err
	}
	density, err := compiled.NewEvaluator(wasm.Engine{}, b.LogDensity, columns...)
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
	mean []float64
	l, r lowerTriangular
}

// newLinearResponse estimates the Hessian by regressing gradients on positions, which is exact for a normal posterior.
// It returns nil if the covariance or the negative Hessian is not positive definite.
func newLinearResponse(positions, gradients [][]float64) *linearResponse {
	n, d := float64(len(positions)), len(positions[0])
	t := &linearResponse{mean: make([]float64, d)}
	for _, x := range positions {
		for i := range x {
			t.mean[i] += x[i] / n
		}
	}
	covariance, precision := newLowerTriangular(d), newLowerTriangular(d)
	for _, x := range positions {
		centred := t.centre(x)
		covariance.addSymmetricProduct(1/n, centred, centred)
	}
	if t.l = covariance.cholesky(); t.l == nil {
		return nil
	}
	for k, x := range positions {
		precision.addSymmetricProduct(-1/n, t.l.solve(t.centre(x)), t.l.transposedTimes(gradients[k]))
	}
	if t.r = precision.cholesky(); t.r == nil {
		return nil
	}
	return t
}

func (t *linearResponse) centre(x []float64) []float64 {
	out := make([]float64, len(x))
	for i := range x {
		out[i] = x[i] - t.mean[i]
	}
	return out
}

func (t *linearResponse) apply(x []float64) []float64 {
	u, out := t.r.solveTransposed(t.l.solve(t.centre(x))), slices.Clone(t.mean)
	for i, row := range t.l {
		out[i] += numeric.Dot(row, u)
	}
	return out
}
