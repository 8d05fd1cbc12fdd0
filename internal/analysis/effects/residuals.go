package effects

import (
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Expected values of a response with correlated residuals. Predictions of new rows are conditioned on the observed
// residuals, so expected values are predicted in the same way, from distributions whose draws are their means.

// withoutNoise returns a distribution that is conditioned as d is, and whose draws are its mean.
func withoutNoise(d dist.Distribution) dist.Distribution {
	switch w := d.(type) {
	case dist.Continued:
		return continuedMean{pointAtMean{d}, w}
	case dist.Series:
		return seriesMean{pointAtMean{d}, w}
	case dist.TransformedDist: // a series plus the linear predictor
		w.Base = withoutNoise(w.Base)
		return w
	}
	return pointAtMean{d}
}

type pointAtMean struct{ dist.Distribution }

func (d pointAtMean) Sample(k rng.Key, _ ...int) tensor.Value {
	return tensor.In(k.Seed, dist.Mean(d.Distribution))
}

type continuedMean struct {
	pointAtMean
	of dist.Continued
}

func (d continuedMean) Given(old dist.Distribution, x tensor.Value) dist.Distribution {
	return pointAtMean{d.of.Given(old, x)}
}

type seriesMean struct {
	pointAtMean
	of dist.Series
}

func (d seriesMean) After(x tensor.Value) dist.Distribution { return pointAtMean{d.of.After(x)} }
