package dashboard

import (
	"context"
	"sync"
	"time"
)

// cached holds a recent response, so that concurrent requests share one query. The zero value is empty.
type cached[T any] struct {
	asking sync.Mutex // held during a query

	mu    sync.Mutex // guards the fields below
	value T
	at    time.Time
}

// last returns the last value and its time, which is zero if there is none.
func (r *cached[T]) last() (T, time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.value, r.at
}

// set stores a value, such as one from a broadcast.
func (r *cached[T]) set(value T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.value, r.at = value, time.Now()
}

// invalidate makes the next get query again. The value remains as a fallback.
func (r *cached[T]) invalidate() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.at.IsZero() {
		r.at = time.Unix(0, 0)
	}
}

// get returns a value no older than fresh, and its time. If ask fails transiently, it returns the last value instead,
// if there is one.
func (r *cached[T]) get(ctx context.Context, fresh time.Duration, ask func(context.Context) (T, error)) (T, time.Time, error) {
	if value, at := r.last(); time.Since(at) <= fresh {
		return value, at, nil
	}
	r.asking.Lock()
	defer r.asking.Unlock()
	value, at := r.last()
	if time.Since(at) <= fresh { // another request has just refreshed it
		return value, at, nil
	}
	answer, err := ask(ctx)
	if err != nil && (at.IsZero() || !transient(err)) {
		return value, at, err
	}
	if err != nil {
		return value, at, nil
	}
	r.set(answer)
	return answer, time.Now(), nil
}
