package plugin

// This file finds the CUDA plugin that pip install "jax[cuda]" has put into a Python environment.

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/system/pythonenv"
)

// oldestJAX is the oldest release of JAX whose plugin has compiled drey's programs with drey's options.
const oldestJAX = "0.11.2"

// layout says where a project's wheel has its plugin.
type layout struct{ platform, project, library string }

// layouts are the wheels with plugins; of one platform, the preferred one first.
var layouts = []layout{
	{"cpu", "xla-cpu-pjrt", libraries["cpu"]},
	{"cuda", "jax-cuda13-pjrt", libraries["cuda"]},
	{"cuda", "jax-cuda12-pjrt", "jax_plugins/xla_cuda12/xla_cuda_plugin.so"},
	{"tpu", "libtpu", libraries["tpu"]},
}

// WheelOf returns the project and the version of the wheel that a plugin comes from, such as "jax-cuda13-pjrt 0.11.2",
// or "" if that is not known.
func WheelOf(path string) string {
	path, err := filepath.Abs(path)
	if err != nil {
		return ""
	}
	for _, l := range layouts {
		site, ok := strings.CutSuffix(path, filepath.FromSlash("/"+l.library))
		if !ok {
			continue
		}
		if version := pythonenv.Version(site, l.project); version != "" {
			return l.project + " " + version
		}
	}
	return ""
}

// inPython returns the path of JAX's CUDA plugin in the calling or activated Python environment. Otherwise the error
// matches *MissingError, and says why a plugin that is there was passed over.
func inPython() (string, error) {
	missing := &MissingError{"cuda"}
	var passedOver error
	for _, site := range pythonenv.Sites() {
		for _, l := range layouts {
			path := filepath.Join(site, filepath.FromSlash(l.library))
			if _, err := os.Stat(path); err != nil || l.platform != "cuda" {
				continue
			}
			version := pythonenv.Version(site, l.project)
			switch {
			case version != "" && pythonenv.IsOlder(version, oldestJAX):
				passedOver = fmt.Errorf("%w; %s has %s %s, and drey needs %s or later: upgrade JAX there", missing, site, l.project, version, oldestJAX)
			case pythonenv.ForWorkers():
				return "", fmt.Errorf("%w; a worker uses the plugin of a Python environment only with %s=%s", missing, Variable, path)
			default:
				return path, nil
			}
		}
	}
	if passedOver != nil {
		return "", passedOver
	}
	return "", missing
}
