package module

import "slices"

// attempt runs f, which writes code and reports whether that is to stay. Else the emitter is as it was, but for memory that f has reserved: what stood there
// would run again wherever a suspended pipeline goes on.
func (e *emitter) attempt(f func() bool) bool {
	a := e.a
	code, types, proofs := len(a.code), len(a.types), len(a.bounds.proofs)
	proved, open := a.bounds.proved, slices.Clone(a.bounds.open)
	scope, offsets, keys := len(e.scope), e.offsets, len(e.keys)
	if f() {
		return true
	}
	a.code, a.types = a.code[:code], a.types[:types]
	a.bounds = bounds{proved: proved, open: open, proofs: a.bounds.proofs[:proofs]}
	e.forget(scope)
	for _, key := range e.keys[keys:] {
		if int(offsets[key]) >= types {
			delete(offsets, key)
		}
	}
	e.offsets, e.keys = offsets, e.keys[:keys]
	return false
}
