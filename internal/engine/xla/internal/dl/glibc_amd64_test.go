//go:build linux && !cgo

package dl

import "testing"

// TestOldKernels: where programs may not write the register that leads to a thread's memory, the kernel does it.
func TestOldKernels(t *testing.T) {
	strlen := open(t, "strlen")
	defer func(before bool) { registerWritable = before }(registerWritable)
	for _, registerWritable = range []bool{true, false} {
		if n := length(strlen, "chains"); n != 6 {
			t.Errorf("strlen is %d, want 6", n)
		}
	}
}
