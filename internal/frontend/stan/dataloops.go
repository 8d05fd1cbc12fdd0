package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// This file decides whether a loop that uses only data, as in transformed data, is worth vectorizing.

// tooShortToVectorize reports whether a loop in transformed data is so short, relative to the variables it changes,
// that tracking accesses to them would take longer than running it.
func (m *interpreter) tooShortToVectorize(it *iterations) bool {
	return !m.state.Trace.IsValid() && m.state.Lanes == nil &&
		slices.ContainsFunc(m.assignedVariables(it.Body), func(v *variable) bool { return v.value.Size() > 100*it.total })
}

// maxDataNest limits the iterations of a loop inside vectorizeDataNest, and with them its memory.
const maxDataNest = 1 << 20

// vectorizeDataNest tries to vectorize a loop that is tooShortToVectorize together with all loops inside it, which may
// well fill the variables. It tries that once, since the loop may run very often. Random numbers depend on how a loop
// runs, and a stored run must get the same transformed data again, so loops that draw any are left alone.
func (m *interpreter) vectorizeDataNest(it *iterations, how loopStrategy) bool {
	if how.nestTried {
		return false
	}
	how.nestTried = true
	m.strategies.put(it.For, how)
	nested, prints := false, false
	syntax.Walk(it.Body, func(s syntax.Statement) bool {
		_, isLoop := s.(*syntax.For)
		_, isPrint := s.(*syntax.PrintStmt)
		nested, prints = nested || isLoop, prints || isPrint
		return true
	})
	if !nested || prints || it.total < 2 || statementDependsOn(it.Body, nil) {
		return false
	}
	defer func(strategies *strategyCache) { m.strategies, m.wholeNest = strategies, false }(m.strategies)
	m.strategies, m.wholeNest = m.strategies.clone(), true
	return m.vectorizeLoop(it, &how, false)
}
