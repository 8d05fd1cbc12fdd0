package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
)

// TestLibraries: a program for linux/arm64 without cgo loads libraries of C.
func TestLibraries(t *testing.T) {
	if !*cross {
		t.Skip("skipped: compiles for arm64, as make cross does: run that")
	}
	const glibc = "/usr/aarch64-linux-gnu"
	emulator := qemu()
	if emulator == "" {
		require.Skip(t, "qemu", "no qemu-aarch64 (Debian's package qemu-user has it)")
	}
	if _, err := os.Stat(glibc + "/lib/libc.so.6"); err != nil {
		require.Skip(t, "qemu", "no glibc for arm64 (Debian's package libc6-arm64-cross has it)")
	}
	program := filepath.Join(t.TempDir(), "dl.test")
	build := exec.Command("go", "test", "-c", "-o", program, "../../internal/engine/xla/internal/dl")
	build.Env = append(os.Environ(), "GOOS=linux", "GOARCH=arm64", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go test -c: %v\n%s", err, out)
	}
	if out, err := exec.Command(emulator, "-L", glibc, program).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
