package chain

import (
	"context"
	"sync"
)

// progress is the completed fraction of a long computation.
type progress struct {
	mu   sync.Mutex
	done float64 // 0 … 1
}

type progressKey struct{}

// WithProgress returns a context that tracks a long computation, and a function that returns the fraction, 0 to 1,
// reported through AddProgress.
func WithProgress(ctx context.Context) (context.Context, func() float64) {
	s := &progress{}
	return context.WithValue(ctx, progressKey{}, s), func() float64 {
		s.mu.Lock()
		defer s.mu.Unlock()
		return min(s.done, 1)
	}
}

// AddProgress reports that a further fraction of the computation is complete. It does nothing unless ctx is from
// WithProgress.
func AddProgress(ctx context.Context, part float64) {
	if s, ok := ctx.Value(progressKey{}).(*progress); ok {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.done += part
	}
}
