package marginal

import (
	"errors"
	"sync"
)

// This file lets idle threads run tasks long before their turn, on the guess that their inputs will stay the same.

// A Memo holds the outcomes of tasks. It is safe for concurrent use.
type Memo struct{ outcomes sync.Map }

// Memoised returns the result of a task that evaluates d, and charges its gradients. The task does not run if m, which may
// be nil, has its outcome. The key must determine all that the task reads, and nobody may modify the result.
func Memoised[K comparable, T any](d *Density, m *Memo, key K, task func() T) T {
	if m == nil || d.Err != nil {
		return task()
	}
	began, left := d.Count, d.Left()
	stored, _ := m.outcomes.Load(key)
	if s, ok := stored.(*speculation[T]); ok && s.holdsWith(left) {
		d.Count += s.gradients
		d.Err = s.err
		return s.result
	}
	result := task()
	if d.Err == nil || errors.Is(d.Err, ErrTooLong) { // otherwise it may have been cancelled
		m.outcomes.Store(key, &speculation[T]{result: result, left: left, gradients: d.Count - began, err: d.Err})
	}
	return result
}

// Prefetch runs tasks side by side to fill a Memo. Neither their gradients nor their errors count.
func Prefetch[P threaded[P]](p P, tasks ...func(P)) {
	d := p.Evaluator()
	count, err := d.Count, d.Err
	Collect(p, len(tasks), func(p P, i int) (none struct{}) {
		tasks[i](p)
		return none
	})
	d.Count, d.Err = count, err
}
