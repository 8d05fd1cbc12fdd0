package chain

import (
	"context"
	"sync"
)

// share is how much of a long computation is over.
type share struct {
	mu   sync.Mutex
	done float64 // 0 … 1
}

type shareKey struct{}

// WithShare returns a context for a long computation, and what tells how much of it is over, as Advance was told: 0 … 1.
func WithShare(ctx context.Context) (context.Context, func() float64) {
	s := &share{}
	return context.WithValue(ctx, shareKey{}, s), func() float64 {
		s.mu.Lock()
		defer s.mu.Unlock()
		return min(s.done, 1)
	}
}

// Advance tells that another part of the whole is over, if anybody asks.
func Advance(ctx context.Context, part float64) {
	if s, ok := ctx.Value(shareKey{}).(*share); ok {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.done += part
	}
}
