package plugin

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/system/pythonenv"
)

// isolate hides the machine's own plugins and settings.
func isolate(t *testing.T) {
	for _, name := range []string{Variable, DirVariable, pythonenv.PathVariable, "VIRTUAL_ENV", "CONDA_PREFIX"} {
		t.Setenv(name, "")
	}
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("CUDA_VISIBLE_DEVICES", "0")
}

// environment makes a Python environment with JAX's plugin for a major version of CUDA.
func environment(t *testing.T, cuda, version string) (prefix, site, path string) {
	prefix = filepath.Join(t.TempDir(), "env [1]")
	site = filepath.Join(prefix, "lib", "python3.12", "site-packages")
	path = filepath.Join(site, "jax_plugins", "xla_cuda"+cuda, "xla_cuda_plugin.so")
	metadata := filepath.Join(site, "jax_cuda"+cuda+"_pjrt-"+version+".dist-info")
	if err := errors.Join(write(path, strings.NewReader("")), os.Mkdir(metadata, 0o755)); err != nil {
		t.Fatal(err)
	}
	return prefix, site, path
}

// TestFindInPython checks the order of the places, from the last to the first.
func TestFindInPython(t *testing.T) {
	isolate(t)
	expect := func(want, wheel string) {
		t.Helper()
		if platform, path, err := best(gpu); err != nil || platform != "cuda" || path != want || WheelOf(path) != wheel {
			t.Errorf("%s of %q for %s (%v), want %s of %q", path, WheelOf(path), platform, err, want, wheel)
		}
	}
	prefix, _, path := environment(t, "12", "0.11.2")
	t.Setenv("PATH", filepath.Join(prefix, "bin"))
	if _, _, err := best(gpu); err == nil || err.Error() != (&MissingError{"cuda"}).Error() {
		t.Errorf("an environment that is not activated: %v", err)
	}
	t.Setenv("CONDA_PREFIX", prefix)
	expect(path, "jax-cuda12-pjrt 0.11.2")
	prefix, _, path = environment(t, "13", "0.11.10")
	t.Setenv("VIRTUAL_ENV", prefix)
	expect(path, "jax-cuda13-pjrt 0.11.10")
	_, site, path := environment(t, "13", "0.13.0.dev1")
	t.Setenv(pythonenv.PathVariable, site)
	expect(path, "jax-cuda13-pjrt 0.13.0.dev1")
	dir, err := Dir()
	if err == nil {
		err = write(installed(dir, "cuda"), strings.NewReader(""))
	}
	if err != nil {
		t.Fatal(err)
	}
	expect(installed(dir, "cuda"), "")
}

// TestPassedOver checks the plugins of Python environments that are not used, and that the error says why.
func TestPassedOver(t *testing.T) {
	isolate(t)
	expect := func(want string) {
		t.Helper()
		if path, err := Find("cuda"); !errors.As(err, new(*MissingError)) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q, %v; want an error with %q", path, err, want)
		}
	}
	prefix, _, _ := environment(t, "13", "0.9.2")
	t.Setenv("VIRTUAL_ENV", prefix)
	expect("jax-cuda13-pjrt 0.9.2, and drey needs 0.11.2 or later")

	prefix, _, path := environment(t, "13", "0.11.2")
	t.Setenv("VIRTUAL_ENV", prefix)
	t.Setenv("CUDA_VISIBLE_DEVICES", "")
	if platform, _, err := best(gpu); err == nil {
		t.Errorf("with all GPUs hidden, best gives %s", platform)
	}

	pythonenv.SetForWorkers(true)
	defer pythonenv.SetForWorkers(false)
	expect("only with " + Variable + "=" + path)
	t.Setenv(Variable, path)
	if platform, got, err := best(gpu); err != nil || platform != "cuda" || got != path {
		t.Errorf("a worker with the variable set: %s for %s, %v", got, platform, err)
	}
}
