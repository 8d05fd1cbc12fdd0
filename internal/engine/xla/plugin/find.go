// Package plugin finds and installs the PJRT plugins that engine/xla loads: shared libraries of OpenXLA that the Python
// package index has as wheels. No Python is needed to use them.
//
// This package is part of drey's implementation, and not meant for users.
package plugin

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	pathpkg "path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/system/cachedir"
)

// Platforms are the platforms that plugins are known for, the fastest first.
var Platforms = []string{"tpu", "cuda", "cpu"}

// Variable names the environment variable with the path of a plugin, which goes before all others.
const Variable = "DREY_XLA_PLUGIN"

// DirVariable names the environment variable with directories of plugins called pjrt_c_api_PLATFORM_plugin.so, the name
// that other programs look for.
const DirVariable = "PJRT_PLUGIN_LIBRARY_PATH"

// MissingError says that there is no plugin for a platform.
type MissingError struct{ Platform string }

func (e *MissingError) Error() string {
	return fmt.Sprintf("no plugin for %s is installed: drey xla install %s fetches it, and %s=PATH names one that is there already", e.Platform, e.Platform, Variable)
}

// Dir is the directory that plugins are installed in: drey/xla in the user's cache directory.
func Dir() (string, error) {
	dir, err := cachedir.Path("xla")
	if err != nil {
		return "", fmt.Errorf("there is no place for plugins: %w; %s=PATH names a plugin", err, Variable)
	}
	return dir, nil
}

// Find returns the path of the plugin for a platform: that of Variable, one in the directories of DirVariable, the
// installed one, or JAX's CUDA plugin in the calling or activated Python environment. Otherwise the error matches
// *MissingError, or says what is wrong with the variable.
func Find(platform string) (string, error) {
	if !slices.Contains(Platforms, platform) {
		return "", fmt.Errorf("unknown platform %q (want %s)", platform, strings.Join(Platforms, ", "))
	}
	if path := os.Getenv(Variable); path != "" {
		if _, err := os.Stat(path); err != nil {
			return "", fmt.Errorf("%s: %w", Variable, err)
		}
		return path, nil
	}
	for _, dir := range filepath.SplitList(os.Getenv(DirVariable)) {
		found, err := filepath.Glob(filepath.Join(dir, "pjrt_c_api_"+platform+"*_plugin.so"))
		if err == nil && len(found) > 0 {
			return found[len(found)-1], nil // of several versions the last by name
		}
	}
	path, err := findInstalled(platform)
	if err == nil || platform != "cuda" {
		return path, err
	}
	path, notInPython := inPython()
	if notInPython == nil || errors.As(err, new(*MissingError)) {
		return path, notInPython
	}
	return "", err
}

// findInstalled returns the path of the plugin that Install has put in Dir.
func findInstalled(platform string) (string, error) {
	dir, err := Dir()
	if err != nil {
		return "", err
	}
	path := installed(dir, platform)
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return "", &MissingError{platform}
	} else if err != nil {
		return "", err
	}
	return path, nil
}

// Best returns the first of Platforms that has a plugin and a device here; a plugin that Variable names goes before all
// others, whatever it is for. A plugin is not asked for its devices: TPU's waits for one for minutes and may end the process.
func Best() (platform, path string, err error) { return best(os.DirFS("/")) }

func best(machine fs.FS) (platform, path string, err error) {
	if named := os.Getenv(Variable); named != "" {
		platform = platformOf(named)
		path, err = Find(platform)
		return platform, path, err
	}
	var lacking error // about the fastest device, whose plugin is the one to offer
	for _, platform := range Platforms {
		path, err := Find(platform)
		isMissing := errors.As(err, new(*MissingError))
		switch {
		case isMissing && platform == "tpu", !present(machine, platform): // the search for a TPU reads many files
		case !isMissing:
			return platform, path, err
		case lacking == nil:
			lacking = err
		}
	}
	return "", "", lacking
}

// platformOf returns the platform that a plugin's file name suggests, or else the first of Platforms.
func platformOf(path string) string {
	for _, platform := range Platforms {
		if strings.Contains(filepath.Base(path), platform) {
			return platform
		}
	}
	return Platforms[0]
}

// Present reports whether this machine has a device of a platform that this process may use.
func Present(platform string) bool { return present(os.DirFS("/"), platform) }

// googleVendor and tpuDevices are how TPUs show on the PCI bus, generations 2 to 7. Source: JAX, jax/_src/hardware_utils.py.
const googleVendor = "0x1ae0"

var tpuDevices = []string{"0x0027", "0x005e", "0x0062", "0x0063", "0x006f", "0x0076"}

// present reports whether a machine, given as its file system, has a device of a platform.
func present(machine fs.FS, platform string) bool {
	switch platform {
	case "cuda":
		if visible, ok := os.LookupEnv("CUDA_VISIBLE_DEVICES"); ok && (visible == "" || strings.HasPrefix(visible, "-")) {
			return false
		}
		return matches(machine, "dev/nvidia[0-9]*") || matches(machine, "dev/dxg") // the second in WSL
	case "tpu":
		return matches(machine, "dev/accel[0-9]*") || hasTPU(machine)
	}
	return true
}

func matches(machine fs.FS, pattern string) bool {
	found, err := fs.Glob(machine, pattern)
	return err == nil && len(found) > 0
}

// hasTPU looks for TPUs that a driver of their own does not show, but VFIO.
func hasTPU(machine fs.FS) bool {
	vendors, err := fs.Glob(machine, "sys/bus/pci/devices/*/vendor")
	if err != nil {
		return false
	}
	for _, file := range vendors {
		vendor, err1 := fs.ReadFile(machine, file)
		device, err2 := fs.ReadFile(machine, pathpkg.Join(pathpkg.Dir(file), "device"))
		if err1 == nil && err2 == nil && strings.TrimSpace(string(vendor)) == googleVendor && slices.Contains(tpuDevices, strings.TrimSpace(string(device))) {
			return true
		}
	}
	return false
}

// installed is where Install puts the plugin of a platform.
func installed(dir, platform string) string {
	return filepath.Join(dir, platform, filepath.FromSlash(libraries[platform]))
}

// libraries are the paths of the plugins within their wheels, which are unpacked as they are: the CUDA plugin looks for
// NVIDIA's libraries at places relative to its own.
var libraries = map[string]string{
	"cpu":  "xla_plugins/xla_cpu_pjrt/xla_cpu_pjrt.so",
	"cuda": "jax_plugins/xla_cuda13/xla_cuda_plugin.so",
	"tpu":  "libtpu/libtpu.so",
}
