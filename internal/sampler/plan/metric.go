package plan

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// Limits on the metrics that the rules in defaults.go choose.
const (
	// maxDenseDim is the most parameters for a dense metric. With 200, a leapfrog step cost more than the metric gained.
	maxDenseDim = 100
	// warmupPerDim is the number of warmup iterations per parameter that a sample covariance needs.
	warmupPerDim = 4
	// maxDenseCost bounds the time of a leapfrog step's two dense products, as a multiple of the rest of the step.
	maxDenseCost = 2
	// maxReported bounds chains × parameters², the size of a window's reports: 16 MB for positions and gradients.
	maxReported = 1 << 20
	// maxBuffered bounds chains × parameters for the low-rank metric, whose chains buffer recent draws: 340 MB.
	maxBuffered = 1 << 18
)

// metric returns the kind that the setting names. For MetricAuto, before it is resolved, that is the diagonal one.
func (c Config) metric() adapt.MetricKind {
	if c.Metric == MetricDefault || c.Metric == MetricAuto {
		return adapt.DefaultAdaptation().Metric
	}
	return adapt.MetricNamed(c.Metric)
}

// FlagValues returns a run's settings by name, as users write them: the metric has its name, not its stored value.
func FlagValues(s settings.Settings) map[string]string {
	s.Metric = adapt.MetricKind(s.Metric).Name()
	return s.Texts()
}

// normaliseMetric replaces a metric that the user named by the stored value of the kind that the run can use.
func (p *Plan) normaliseMetric() {
	c := &p.Config
	switch kind := c.metric(); {
	case c.Traits().Lacks("metric"):
		c.Metric = string(adapt.MetricUnit)
	case c.Traits().Lockstep && lockstepMetric(kind) != adapt.MetricDenseGradients:
		c.Metric = string(lockstepMetric(kind))
	case c.Traits().Lockstep || kind == adapt.MetricDenseGradients:
		c.Metric = string(adapt.CorrelationMetric(p.Facts.Dimension))
	default:
		c.Metric = string(kind)
	}
}

// lockstepMetric returns the nearest of the kinds that a lockstep warmup fits.
func lockstepMetric(kind adapt.MetricKind) adapt.MetricKind {
	switch kind {
	case adapt.MetricDense:
		return adapt.MetricDenseGradients
	case adapt.MetricDraws, adapt.MetricGradients:
		return adapt.MetricWindows
	}
	return kind
}

// reportsCovariances reports whether all chains can send full covariance matrices at the end of a window.
func (p *Plan) reportsCovariances() bool {
	n := p.Facts.Dimension
	return n <= maxDenseDim && p.Config.Chains*n*n <= maxReported
}

// affordsDense reports whether a dense metric fits, and its products are cheap next to the model's gradient.
func (p *Plan) affordsDense() bool {
	if !p.reportsCovariances() {
		return false
	}
	n := p.Facts.Dimension
	gradient := p.Facts.GradientSeconds
	if p.Form == SharedRows {
		gradient = p.Facts.Separation.RestSeconds
	}
	return 2*PlainSeconds*float64(n*n) <= maxDenseCost*p.stepSeconds(gradient)
}

// affordsLowRank reports whether the draws that a low-rank metric is estimated from fit in memory.
func (p *Plan) affordsLowRank() bool {
	n := p.Facts.Dimension
	return p.reportsCovariances() || n > maxDenseDim && p.Config.Chains*n <= maxBuffered
}

// affordsDenseOnSurrogate reports whether the chains warm up on a surrogate, long enough for a sample covariance.
func (p *Plan) affordsDenseOnSurrogate() bool {
	c, n := &p.Config, p.Facts.Dimension
	return p.expansion().HasTaylor && n <= maxDenseDim && warmupPerDim*n <= c.Warmup && len(c.InverseMassMatrix.Text) == 0
}
