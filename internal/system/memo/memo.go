// Package memo memoises pure functions for the life of the process. Packages that may not import sync can use it, because
// a result doesn't depend on which goroutine computed it.
package memo

import (
	"regexp"
	"sync"
)

// Regexp returns a pattern that is compiled on first use. Unicode classes and counted repetitions take up to half a
// millisecond each, which every process would otherwise spend as it starts.
func Regexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}

// Func returns a function that calls f once for each key, and is safe for concurrent use. Callers share the results, and
// must not modify them.
func Func[K comparable, V any](f func(K) (V, error)) func(K) (V, error) {
	var calls sync.Map
	return func(key K) (V, error) {
		call, ok := calls.Load(key)
		if !ok {
			call, _ = calls.LoadOrStore(key, sync.OnceValues(func() (V, error) { return f(key) }))
		}
		return call.(func() (V, error))()
	}
}
