//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import "testing"

// TestCompilerFlags: options of LLVM are for CPUs alone, and the user's option takes the place of ours.
func TestCompilerFlags(t *testing.T) {
	const own = "--xla_backend_extra_options="
	for _, c := range []struct{ platform, user, want string }{
		{"cpu", "", own + smallLoops + "," + tiledProducts + "," + shortCode},
		{"cuda", "", own + smallLoops},
		{"", "--a=1 word", own + smallLoops + " --a=1 word"},
		{"cpu", "--a=1 " + own + "b=2", "--a=1 " + own + "b=2"},
	} {
		if got := compilerFlags(c.platform, c.user); got != c.want {
			t.Errorf("%q, user's %q: %q, want %q", c.platform, c.user, got, c.want)
		}
	}
}
