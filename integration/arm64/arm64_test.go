package main

import (
	"flag"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
	"github.com/drey-sampler/drey/integration/internal/fixedruns"
	"github.com/drey-sampler/drey/internal/dev/arm64build"
	"github.com/drey-sampler/drey/internal/dev/require"
)

var cross = flag.Bool("cross", false, "compile the sampler for linux/arm64, and compare its draws")

// TestSameBits runs this command, built for linux/arm64, under qemu-user, and compares its runs with those of a native
// build: the draws have the same bits on both machines, and the warnings the same text.
func TestSameBits(t *testing.T) {
	if !*cross {
		t.Skip("skipped: make cross runs it, since it compiles drey for arm64")
	}
	emulator := qemu()
	if emulator == "" {
		require.Skip(t, "qemu", "no qemu-aarch64 (Debian's package qemu-user has it)")
	}
	program := filepath.Join(t.TempDir(), "arm64")
	if out, err := arm64build.Command("build", "-o", program, ".").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	native, err := executable.Build(t.TempDir(), "integration/arm64")
	if err != nil {
		t.Fatal(err)
	}
	inputs := t.TempDir()
	if err := fixedruns.WriteInputs(inputs, "../.."); err != nil {
		t.Fatal(err)
	}
	for _, r := range fixedruns.All {
		t.Run(r.Name, func(t *testing.T) {
			t.Parallel()
			here, err := r.Report(func(args ...string) *exec.Cmd { return exec.Command(native, args...) }, inputs)
			if err != nil {
				t.Fatal(err)
			}
			there, err := r.Report(func(args ...string) *exec.Cmd {
				return exec.Command(emulator, append([]string{program}, args...)...)
			}, inputs)
			if err != nil {
				t.Fatal(err)
			}
			if here != there {
				t.Errorf("this machine gives\n%s\nand linux/arm64\n%s", here, there)
			}
		})
	}
}

// qemu returns the emulator, "" if there is none.
func qemu() string {
	for _, name := range []string{"qemu-aarch64", "qemu-aarch64-static"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return ""
}
