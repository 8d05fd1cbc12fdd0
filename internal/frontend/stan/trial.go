package stan

import (
	"maps"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file tries to vectorize the first iterations of a long loop before all of them. A dependence among the first is
// one of the whole loop, so most sequential loops are recognized at a cost that does not grow with their length.

// A trial runs one in trialShare of the iterations, but at most maxTrial.
const trialShare, maxTrial = 8, 32

// startsSequentially reports whether the first iterations of a loop depend on each other. It notes the reason in how, or
// else the variables that they needed privatized.
func (m *interpreter) startsSequentially(it *iterations, how *loopStrategy) bool {
	vars, n := m.assignedVariables(it.Body), min(it.total/trialShare, maxTrial)
	if n < 2 || len(vars) == 0 || m.probing || !m.state.Trace.IsValid() {
		return false
	}
	trial, strategies, failed, forks := loopStrategy{private: map[string]bool{}}, m.strategies, m.failedScans, m.forks
	defer func() { m.strategies, m.failedScans, m.forks = strategies, failed, forks }()
	m.strategies, m.failedScans = strategies.clone(), maps.Clone(failed)
	m.discarding(func(tensor.Value) { m.vectorize(it.prefix(n), &trial) })
	if trial.sizes != nil { // grouping by size reorders the iterations, which may be the only cause of a conflict
		return false
	}
	if trial.dependent {
		how.reason, how.costly, how.dependent = trial.reason, false, true
		return true
	}
	for _, v := range vars {
		if trial.private[v.name] && canPrivatize(v, it) {
			how.private[v.name] = true
		}
	}
	return false
}

// discarding runs f only for what it finds out. Its operations go to a region that is dropped, with a placeholder for
// all known arrays, and its effects on variables are undone. f receives an arbitrary traced index.
func (m *interpreter) discarding(f func(index tensor.Value)) {
	start, draws, placeholder := m.snapshot(), m.draws, m.state.Placeholder
	defer func() { m.state.Placeholder = placeholder }()
	tensor.RegionOf(m.state.Trace, []tensor.Param{{DType: m.state.Float}, {DType: tensor.I32}}, func(p []tensor.Value) []tensor.Value {
		m.state.Placeholder = p[0]
		f(p[1])
		return nil
	})
	m.rollback(start)
	m.draws = draws
}
