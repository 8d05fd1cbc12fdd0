package dashboard

import (
	"context"
	"sync"
	"time"
)

// recent is an answer that many ask for at the same time, so that one is enough for a while. The zero value has none.
type recent[T any] struct {
	asking sync.Mutex // held while somebody asks

	mu    sync.Mutex // guards the fields below
	value T
	at    time.Time
}

// last returns the last answer, and when it came; the zero time without any.
func (r *recent[T]) last() (T, time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.value, r.at
}

// set gives an answer, which may have come unasked.
func (r *recent[T]) set(value T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.value, r.at = value, time.Now()
}

// stale has the next one ask anew. The answer stays, for where there is none.
func (r *recent[T]) stale() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.at.IsZero() {
		r.at = time.Unix(0, 0)
	}
}

// get returns an answer that is no older than fresh, or where ask has none now the last one, and when it came. The error is that of ask where there
// never was an answer, or where it says that there can't be one.
func (r *recent[T]) get(ctx context.Context, fresh time.Duration, ask func(context.Context) (T, error)) (T, time.Time, error) {
	if value, at := r.last(); time.Since(at) <= fresh {
		return value, at, nil
	}
	r.asking.Lock()
	defer r.asking.Unlock()
	value, at := r.last()
	if time.Since(at) <= fresh { // somebody else has asked meanwhile
		return value, at, nil
	}
	answer, err := ask(ctx)
	if err != nil && (at.IsZero() || !passing(err)) {
		return value, at, err
	}
	if err != nil {
		return value, at, nil
	}
	r.set(answer)
	return answer, time.Now(), nil
}
