package concurrent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestForCallsEachIndexOnce(t *testing.T) {
	for _, n := range []int{0, 1, 100} {
		calls := make([]int, n)
		err := For(3, n, func(worker, i int) error {
			if calls[i]++; worker >= min(3, n) {
				return fmt.Errorf("worker %d", worker)
			}
			return nil
		})
		if err != nil || !slices.Equal(calls, slices.Repeat([]int{1}, n)) {
			t.Errorf("calls %v, error %v", calls, err)
		}
	}
}

// TestForReturnsTheLowestError lets call 1 fail before call 0 does.
func TestForReturnsTheLowestError(t *testing.T) {
	failing := make(chan struct{})
	err := For(2, 5, func(_, i int) error {
		switch i {
		case 0:
			<-failing
			panic("first")
		case 1:
			close(failing)
		default:
			t.Errorf("call %d started after a failure", i)
		}
		return errors.New("later")
	})
	if err == nil || !strings.Contains(err.Error(), "internal error: first") {
		t.Errorf("error %v, want the panic of call 0", err)
	}
}

func TestSleep(t *testing.T) {
	ctx, cancel := context.WithCancelCause(context.Background())
	if err := Sleep(ctx, 0); err != nil {
		t.Error(err)
	}
	cause := errors.New("stopped")
	cancel(cause)
	for _, d := range []time.Duration{-1, 0, time.Hour} {
		if err := Sleep(ctx, d); err != cause {
			t.Errorf("%v: error %v, want %v", d, err, cause)
		}
	}
}
