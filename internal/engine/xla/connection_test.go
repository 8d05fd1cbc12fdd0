//go:build linux && (amd64 || arm64)

package xla

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla/internal/pjrt"
)

// sharedLibrary compiles a C file.
func sharedLibrary(t *testing.T, source string, flags ...string) string {
	t.Helper()
	cc := cmp.Or(os.Getenv("CC"), "cc")
	if _, err := exec.LookPath(cc); err != nil {
		require.Skip(t, "cc", "no C compiler, for a driver of the test's own")
	}
	path := filepath.Join(t.TempDir(), "library.so")
	if out, err := exec.Command(cc, append(flags, "-shared", "-fPIC", "-o", path, source)...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return path
}

// TestPlansForFreeMemory checks the fraction that a plugin is given, when a driver reports what other processes have left
// of two GPUs of 64 GiB.
func TestPlansForFreeMemory(t *testing.T) {
	plugin := sharedLibrary(t, filepath.Join("internal", "pjrt", "testdata", "refusing.c"))
	t.Setenv(flagsVariable, userFlags()) // load sets it
	defer func(was string) { cudaDriver = was }(cudaDriver)
	for _, c := range []struct {
		freeMiB string // on the second GPU
		wanted  float64
		says    string
	}{
		{"65000", 0, "memory_fraction 0.75"},
		{"16896", 0, "memory_fraction 0.25"},
		{"16896", 0.125, "memory_fraction 0.125"},
		{"100", 0, "all but 104 MB of the 68719 MB of GPU 1"},
	} {
		cudaDriver = sharedLibrary(t, filepath.Join("testdata", "driver.c"), "-DFREE="+c.freeMiB)
		_, err := dial(plugin, "cuda", c.wanted)
		if err == nil || !strings.Contains(err.Error(), c.says) || errors.Is(err, engine.ErrOutOfMemory) != (c.freeMiB == "100") {
			t.Errorf("%s MiB are free: %v, want %q", c.freeMiB, err, c.says)
		}
	}
	cudaDriver = filepath.Join(t.TempDir(), "absent.so")
	if _, err := dial(plugin, "cuda", 0); err == nil || !strings.HasSuffix(err.Error(), "memory_fraction 0.75") {
		t.Errorf("without a driver, the error is not the plugin's: %v", err)
	}
}

// TestGPUPeaks compares the rates from a driver's attributes with NVIDIA's for that card: 82.6 and 1.29 TFLOP/s, and 1,008 GB/s.
func TestGPUPeaks(t *testing.T) {
	defer func(was string) { cudaDriver = was }(cudaDriver)
	cudaDriver = sharedLibrary(t, filepath.Join("testdata", "driver.c"), "-DFREE=0")
	p, ok := GPUPeaks()
	if got := fmt.Sprintf("%.1f %.2f %.0f", 2*p.F32/1e12, 2*p.F64/1e12, p.Bytes/1e9); !ok || got != "82.6 1.29 1008" {
		t.Errorf("the peaks are %s (%t)", got, ok)
	}
	cudaDriver = filepath.Join(t.TempDir(), "absent.so")
	if p, ok := GPUPeaks(); ok {
		t.Errorf("without a driver, the peaks are %+v", p)
	}
}

// TestPlansForRegions checks the temporaries that fit in 94 GiB, of a limit of 105. If one of 33 GiB has come before, the
// allocator has a region of 64 and room for one of 41.
func TestPlansForRegions(t *testing.T) {
	for temporary, fits := range map[int64]bool{0: true, 33 << 30: true, 64 << 30: true, 64<<30 + 1: false, 90 << 30: false} {
		x := executable{memory: pjrt.Memory{Arguments: 1 << 20, Temporary: temporary}, devices: &devices{grows: true}}
		if got := x.SessionBytes(); (got <= 94<<30) != fits || got < x.memory.Bytes() {
			t.Errorf("temporaries of %d bytes count as %d", temporary, got)
		}
	}
}

// TestToolkitOptions checks that a directory is named only if it has the compiler's files, and is for the plugin's CUDA.
func TestToolkitOptions(t *testing.T) {
	const libdevice, cublas = "/nvvm/libdevice/libdevice.10.bc", "nvidia/cu13/lib/libcublas.so.13"
	for _, c := range []struct {
		plugin string
		files  []string
		want   string
	}{
		{"xla_cuda13", []string{"nvidia/cu13" + libdevice, "local/bin/ptxas", "local" + libdevice}, "nvidia/cu13"},
		{"xla_cuda13", []string{cublas, "local/bin/ptxas", "local" + libdevice}, "local"},
		{"xla_cuda13", []string{cublas, "local/bin/ptxas"}, ""},
		{"xla_cuda12", []string{"nvidia/cuda_nvcc" + libdevice}, "nvidia/cuda_nvcc"},
		{"xla_cuda12", []string{"nvidia/cu13" + libdevice}, ""},
	} {
		root, err := filepath.EvalSymlinks(t.TempDir())
		for _, name := range c.files {
			file := filepath.Join(root, name)
			err = errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, nil, 0o700))
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", filepath.Join(root, "local", "bin"))
		got := ""
		for _, o := range toolkitOptions(filepath.Join(root, "jax_plugins", c.plugin, "xla_cuda_plugin.so")) {
			got = strings.TrimPrefix(o.Value.(string), root+"/")
		}
		if got != c.want {
			t.Errorf("%s with %s: the toolkit is %q, want %q", c.plugin, c.files, got, c.want)
		}
	}
}
