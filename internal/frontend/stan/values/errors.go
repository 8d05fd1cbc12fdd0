package values

import "fmt"

// Error says why a program can't run with its data. Operations panic with it, and package stan adds the source
// position.
type Error struct {
	Message string
	Limit   bool // the program is valid, but exceeds one of drey's limits
	// Memory means that the limit is this machine's. No other loop strategy is tried then, because the traced program,
	// and with it the draws, must not depend on how much memory is free.
	Memory bool
}

func (p *Error) Error() string { return p.Message }

// Fail panics with an Error.
func Fail(format string, args ...any) { panic(&Error{Message: fmt.Sprintf(format, args...)}) }

// VectorizeError says why a loop can't be vectorized. Operations panic with it, and the loop is retried another way.
type VectorizeError struct {
	Reason string
	// Sizes holds one size for each of Lanes, if differing sizes are the reason. Lanes of equal size can still be
	// vectorized together. Inactive lanes have -1.
	Sizes []int
	Lanes *Lanes
	Limit bool // all iterations together exceed a limit
	// Invalid means that Reason is an error in the program, provided that all active iterations reach the operation.
	Invalid bool
	Scan    bool // an iteration is costly to trace, so the loop should become a scan even if it is short
}

func (c *VectorizeError) Error() string { return c.Reason }

// sizesDiffer returns the error for a size that differs between lanes.
func sizesDiffer(reason string, size *Value) *VectorizeError {
	sizes := make([]int, len(size.Numbers))
	for i, n := range size.Numbers {
		if sizes[i] = int(n); !size.Lanes.IsActive(i) {
			sizes[i] = -1
		}
	}
	return &VectorizeError{Reason: reason, Sizes: sizes, Lanes: size.Lanes}
}

func cannotVectorize(why string) { panic(&VectorizeError{Reason: why}) }
