package adapt

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/pkg/fields"
)

// Report is what a chain tells at a barrier of pooled warmup, about the window that ends there.
type Report struct {
	Chain          int     // global index
	LogStepSize    float64 // log ε̄: the averaged iterate of its dual averaging; log ε where that rests
	AcceptanceRate float64 // mean
	Decided        bool    // the metric is: MetricKind.Decided
	Divergences    float64 // of the window, where the metric is decided
	Along          float64 // Observed.Along, likewise
	LogDensity     Moments // of one element
	Positions      Moments // of D elements, or products of deviations
	Gradients      Moments // of D elements; none unless the metric wants them
	// RecentPositions and RecentGradients are rows of D elements: see Tell.
	RecentPositions, RecentGradients []float64
	// Shared are numbers of the kernel's own, whose means all chains are to learn; nil for most kernels.
	Shared []float64
}

// dimension returns D.
func (r *Report) dimension() int { return len(r.Positions.Mean) }

// checkReports returns an error unless reports are those of chains 0, 1, …, of one window and one metric. Where some may be late at
// least half are there.
func (p Pooling) checkReports(reports []Report, late bool) error {
	if n := len(reports); n > p.Chains || n < p.Chains && (!late || 2*n < p.Chains) {
		return fmt.Errorf("%d reports of %d chains", n, p.Chains)
	}
	first := &reports[0]
	chain := -1
	for i := range reports {
		r := &reports[i]
		d := r.dimension()
		m2, gradients := p.Metric.find().products(d)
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

// Versions of what AppendReports writes: the second is of metrics that are Decided. It has the number of elements of Gradients.M2 after that of the gradients,
// and divergences. The third is of reports of which some have recent draws.
const (
	reportVersion  = 1
	decidedVersion = 2
	recentVersion  = 3
)

// AppendReports appends the reports of a pack to dst. The format, little-endian: version u32, number of reports u32, D u32, number
// of elements of Positions.M2 u32 and of Gradients u32; for each report chain u32, then f64s: LogStepSize, AcceptanceRate, the
// number of draws, the mean and M2 of the log density, of positions and of gradients. The reports are alike. Version 2 has the number of elements of Gradients.M2,
// too, after the other lengths, and the number of divergences and Along, f64, before the number of draws. In version 3 the reports are followed by the
// number of each one's recent draws, u32, and their positions and gradients. See sharedBit for what may follow.
func AppendReports(dst []byte, reports []Report) []byte {
	c := fields.Writer(dst)
	version, n := uint32(reportVersion), len(reports)
	var l lengths
	var shared []float64
	if n > 0 {
		r := &reports[0]
		l = lengths{r.dimension(), len(r.Positions.M2), len(r.Gradients.Mean), len(r.Gradients.M2)}
		if r.Decided {
			version = decidedVersion
		}
		if len(r.RecentPositions) > 0 { // those that tell them are the first
			version = recentVersion
		}
		shared = r.Shared
	}
	whole := withShared(version, shared)
	c.U32(&whole)
	c.Int(&n)
	if n > 0 {
		l.code(c, version)
	}
	for i := range reports {
		reports[i].code(c, l, version)
	}
	codeRecent(c, reports, version)
	codeShared(c, whole, n, func(i int) *[]float64 { return &reports[i].Shared })
	return c.Out
}

// ParseReports reads what AppendReports wrote. The error says that it is damaged or of another version.
func ParseReports(b []byte) ([]Report, error) {
	c := fields.Reader(b)
	var whole uint32
	c.U32(&whole)
	version := whole &^ sharedBit
	if version < reportVersion || version > recentVersion {
		return nil, fmt.Errorf("reports have version %d, this program reads %d to %d", version, reportVersion, recentVersion)
	}
	n := 0
	if c.Int(&n); n == 0 {
		return nil, c.End("reports")
	}
	var l lengths
	l.code(c, version)
	numbers := 5.0
	if version >= decidedVersion {
		numbers += 2
	}
	if each := 4 + 8*(numbers+float64(l.positions)+float64(l.m2)+float64(l.gradients)+float64(l.products)); float64(n)*each > float64(len(c.In)) {
		return nil, fmt.Errorf("reports of %d chains and %d dimensions have %d bytes: they are damaged", n, l.positions, len(b))
	}
	reports := make([]Report, n)
	for i := range reports {
		reports[i].code(c, l, version)
	}
	codeRecent(c, reports, version)
	codeShared(c, whole, n, func(i int) *[]float64 { return &reports[i].Shared })
	return reports, c.End("reports")
}

func codeRecent(c *fields.Coder, reports []Report, version uint32) {
	if version != recentVersion {
		return
	}
	for i := range reports {
		r := &reports[i]
		rows := len(r.RecentPositions) / max(1, r.dimension())
		if c.Int(&rows); rows > recentDraws {
			c.Fail(fmt.Errorf("chain %d tells %d draws", r.Chain, rows))
			return
		}
		c.Floats(&r.RecentPositions, rows*r.dimension())
		c.Floats(&r.RecentGradients, rows*r.dimension())
	}
}

// lengths are those of the moments of positions, of their M2, of gradients, and of their M2.
type lengths struct{ positions, m2, gradients, products int }

func (l *lengths) code(c *fields.Coder, version uint32) {
	c.Int(&l.positions)
	c.Int(&l.m2)
	c.Int(&l.gradients)
	if l.products = max(l.products, l.gradients); version >= decidedVersion {
		c.Int(&l.products)
	}
}

func (r *Report) code(c *fields.Coder, l lengths, version uint32) {
	c.Int(&r.Chain)
	c.F64(&r.LogStepSize)
	c.F64(&r.AcceptanceRate)
	if r.Decided = version >= decidedVersion; r.Decided {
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

// isNumber reports whether x is neither NaN nor infinite.
func isNumber(x float64) bool { return !math.IsNaN(x) && !math.IsInf(x, 0) }
