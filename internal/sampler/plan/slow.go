package plan

// This file says when the work on the host is slow.

const (
	// hostGradients is about what the audit and the fit of a map take together: 5,500 to 29,000 on the eight models of the
	// suite "scaling". An estimate.
	hostGradients = 10_000
	// jobSeconds is about what it costs to have a worker do that work, in encoding, messages and disk writes. An estimate.
	jobSeconds = 0.25
)

// IsSlow reports whether the audit, the fit of a map and the checks are worth jobs on a cluster. No result depends on it.
func (p *Plan) IsSlow() bool {
	return hostGradients*p.hostSeconds(p.Facts.GradientSeconds) >= jobSeconds
}
