package objectstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"
)

// ErrUnavailable marks a failure that may pass: no connection, a timeout, throttling, or an error within the server.
var ErrUnavailable = errors.New("the storage is unavailable")

// retryVariable overrides defaultRetryTime, which outlasts a server's restart or a failover.
const (
	retryVariable    = "DREY_STORAGE_RETRY"
	defaultRetryTime = 10 * time.Minute
)

// The backoff doubles from firstDelay to maxDelay, which is that of AWS's SDKs.
const (
	firstDelay     = time.Second
	maxDelay       = 20 * time.Second
	noticeInterval = time.Minute
)

// Duration returns the duration in an environment variable, which may be 0, or fallback if it is not set.
func Duration(variable string, fallback time.Duration) (time.Duration, error) {
	text := os.Getenv(variable)
	if text == "" {
		return fallback, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		return 0, fmt.Errorf("%s=%s: want a time with its unit, like 30s or 2m", variable, text)
	}
	return d, nil
}

// retries reports the waiting of all requests of one context.
type retries struct {
	notice func(string)

	mu       sync.Mutex // guards reported
	reported time.Time
}

type retriesKey struct{}

// WithRetries returns a context whose requests wait out an outage of some minutes. notice is told why they wait, at most
// once a minute. Daemons don't need it, since they repeat whole tasks.
func WithRetries(ctx context.Context, notice func(string)) context.Context {
	return context.WithValue(ctx, retriesKey{}, &retries{notice: notice})
}

func (r *retries) report(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.reported) >= noticeInterval {
		r.reported = time.Now()
		r.notice(text)
	}
}

// Retry is how a Service makes a request. If ctx comes from WithRetries, it repeats the request with exponential backoff
// while its error matches ErrUnavailable.
func Retry(ctx context.Context, at Location, request func() error) error {
	r, ok := ctx.Value(retriesKey{}).(*retries)
	if !ok {
		return request()
	}
	limit, err := Duration(retryVariable, defaultRetryTime)
	if err != nil {
		return err
	}
	if err = request(); limit == 0 {
		return err
	}
	deadline := time.Now().Add(limit)
	for delay := firstDelay; errors.Is(err, ErrUnavailable); delay = min(2*delay, maxDelay) {
		left := time.Until(deadline)
		if left <= 0 {
			return fmt.Errorf("%w; gave up after %v (%s sets that limit)", err, limit, retryVariable)
		}
		r.report(fmt.Sprintf("waiting up to %v for %s://%s: %v", left.Round(time.Second), at.Scheme, at.Bucket, err))
		select {
		case <-time.After(min(left, jitter(delay))):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		err = request()
	}
	return err
}

// jitter returns a time between half of d and d, so that many clients don't return at once.
func jitter(d time.Duration) time.Duration {
	var b [1]byte
	rand.Read(b[:])
	return d/2 + d/2*time.Duration(b[0])/256
}
