package adapt

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/format/fields"
)

// Report is a chain's summary of a window of pooled warmup, sent at the barrier that ends the window.
type Report struct {
	Chain          int     // global index
	LogStepSize    float64 // log ε̄, the averaged iterate of dual averaging; log ε while that is paused
	AcceptanceRate float64 // mean
	Decided        bool    // the metric is EstimatedOnHost
	Divergences    float64 // in the window; only if Decided
	Along          float64 // WindowStats.Along; only if Decided
	LogDensity     Moments // scalar
	Positions      Moments // with D variances or a full covariance
	Gradients      Moments // empty unless the metric needs them
	// RecentPositions and RecentGradients are rows of D elements: see SetRecentDraws.
	RecentPositions, RecentGradients []float64
	// Shared are kernel-specific values that are averaged over chains; nil for most kernels.
	Shared []float64
}

// dimension returns D.
func (r *Report) dimension() int { return len(r.Positions.Mean) }

// checkReports returns an error unless the reports are those of chains 0, 1, … and agree in window and metric. If late
// is true, up to half may be missing.
func (p Pooling) checkReports(reports []Report, late bool) error {
	if n := len(reports); n > p.Chains || n < p.Chains && (!late || 2*n < p.Chains) {
		return fmt.Errorf("%d reports of %d chains", n, p.Chains)
	}
	first := &reports[0]
	chain := -1
	for i := range reports {
		r := &reports[i]
		d := r.dimension()
		m2, gradients := p.Metric.find().m2Lengths(d)
		switch {
		case r.Chain <= chain || r.Chain >= p.Chains || len(reports) == p.Chains && r.Chain != i:
			return fmt.Errorf("report %d is of chain %d", i, r.Chain)
		case d != first.dimension() || len(r.Positions.M2) != m2 || len(r.Gradients.Mean) != min(gradients, d) || len(r.Gradients.M2) != gradients ||
			len(r.LogDensity.Mean) != 1 || len(r.LogDensity.M2) != 1 || len(r.Shared) != len(first.Shared):
			return fmt.Errorf("the report of chain %d has moments of another dimension or metric", r.Chain)
		case r.Positions.Count != first.Positions.Count || r.LogDensity.Count != r.Positions.Count || gradients > 0 && r.Gradients.Count != r.Positions.Count:
			return fmt.Errorf("the report of chain %d is of %v draws, that of chain %d of %v", r.Chain, r.Positions.Count, first.Chain, first.Positions.Count)
		}
		chain = r.Chain
	}
	return nil
}

// Versions of the encoding of reports. Version 2 is for metrics that are EstimatedOnHost, and version 3 for reports
// with recent draws.
const (
	reportVersion     = 1
	hostMetricVersion = 2
	recentVersion     = 3
)

// AppendReports appends the encoded reports of a pack to dst. All must have the same shape. The format is
// little-endian: version u32, number of reports u32, D u32, the lengths of Positions.M2 and Gradients.Mean, u32; then
// for each report the chain u32 and, as f64, LogStepSize, AcceptanceRate, the number of draws, and the mean and M2 of
// the log density, the positions and the gradients. Version 2 adds the length of Gradients.M2 after the other lengths,
// and Divergences and Along, f64, before the number of draws. In version 3 the reports are followed by each one's
// number of recent draws, u32, and their positions and gradients. See sharedBit for what may follow.
func AppendReports(dst []byte, reports []Report) []byte {
	c := fields.Writer(dst)
	whole, n := versionOfReports(reports), len(reports)
	version := whole &^ sharedBit
	c.U32(&whole)
	c.Int(&n)
	var l lengths
	if n > 0 {
		r := &reports[0]
		l = lengths{r.dimension(), len(r.Positions.M2), len(r.Gradients.Mean), len(r.Gradients.M2)}
		l.code(c, version)
	}
	for i := range reports {
		reports[i].code(c, l, version)
	}
	codeRecent(c, reports, version)
	codeShared(c, whole, n, func(i int) *[]float64 { return &reports[i].Shared })
	return c.Out
}

// versionOfReports returns the lowest version that can encode the reports, with sharedBit if they need it.
func versionOfReports(reports []Report) uint32 {
	switch {
	case len(reports) == 0:
		return reportVersion
	case len(reports[0].RecentPositions) > 0: // only the first chains report them
		return withShared(recentVersion, reports[0].Shared)
	case reports[0].Decided:
		return withShared(hostMetricVersion, reports[0].Shared)
	}
	return withShared(reportVersion, reports[0].Shared)
}

// ParseReports decodes what AppendReports wrote. It returns an error for corrupt data or an unknown version.
func ParseReports(b []byte) ([]Report, error) {
	c := fields.Reader(b)
	var whole uint32
	c.U32(&whole)
	version := whole &^ sharedBit
	if version < reportVersion || version > recentVersion {
		return nil, fmt.Errorf("reports have version %d, this program reads %d to %d", version, reportVersion, recentVersion)
	}
	end := func(reports []Report) ([]Report, error) {
		if versionOfReports(reports) != whole {
			c.Fail(fmt.Errorf("version %d does not match their content", version))
		}
		return reports, c.End("reports")
	}
	n := 0
	if c.Int(&n); n == 0 {
		return end(nil)
	}
	var l lengths
	l.code(c, version)
	numbers := 5.0
	if version >= hostMetricVersion {
		numbers += 2
	}
	if each := 4 + float64(8*(numbers+float64(l.positions)+float64(l.m2)+float64(l.gradients)+float64(l.products))); float64(n)*each > float64(len(c.In)) {
		return nil, fmt.Errorf("reports of %d chains and %d dimensions have %d bytes: they are damaged", n, l.positions, len(b))
	}
	reports := make([]Report, n)
	for i := range reports {
		reports[i].code(c, l, version)
	}
	codeRecent(c, reports, version)
	codeShared(c, whole, n, func(i int) *[]float64 { return &reports[i].Shared })
	return end(reports)
}

func codeRecent(c *fields.Coder, reports []Report, version uint32) {
	if version != recentVersion {
		return
	}
	for i := range reports {
		r := &reports[i]
		rows := len(r.RecentPositions) / max(1, r.dimension())
		if c.Int(&rows); rows > recentDraws {
			c.Fail(fmt.Errorf("chain %d reports %d recent draws", r.Chain, rows))
			return
		}
		c.Floats(&r.RecentPositions, rows*r.dimension())
		c.Floats(&r.RecentGradients, rows*r.dimension())
	}
}

// lengths are the lengths of Mean and M2 of the positions and of the gradients.
type lengths struct{ positions, m2, gradients, products int }

func (l *lengths) code(c *fields.Coder, version uint32) {
	c.Int(&l.positions)
	c.Int(&l.m2)
	c.Int(&l.gradients)
	if l.products = max(l.products, l.gradients); version >= hostMetricVersion {
		c.Int(&l.products)
	}
}

func (r *Report) code(c *fields.Coder, l lengths, version uint32) {
	c.Int(&r.Chain)
	c.F64(&r.LogStepSize)
	c.F64(&r.AcceptanceRate)
	if r.Decided = version >= hostMetricVersion; r.Decided {
		c.F64(&r.Divergences)
		c.F64(&r.Along)
	}
	c.F64(&r.Positions.Count)
	moments := func(m *Moments, mean, m2 int) {
		c.Floats(&m.Mean, mean)
		c.Floats(&m.M2, m2)
		if c.Reading && mean > 0 {
			m.Count = r.Positions.Count
		}
	}
	moments(&r.LogDensity, 1, 1)
	moments(&r.Positions, l.positions, l.m2)
	moments(&r.Gradients, l.gradients, l.products)
}

// isFinite reports whether x is neither NaN nor infinite.
func isFinite(x float64) bool { return !math.IsNaN(x) && !math.IsInf(x, 0) }
