// Package pythonenv finds packages in the Python environment that has called drey, or that the user has activated. It runs
// no interpreter, and looks at no other environment.
package pythonenv

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
)

// PathVariable names the environment variable in which drey's Python package lists directories of its sys.path.
const PathVariable = "DREY_PYTHON_PATH"

// PrefixVariables hold the root of an activated environment. A virtual environment may be activated within one of conda.
var PrefixVariables = []string{"VIRTUAL_ENV", "CONDA_PREFIX"}

// Sites returns the directories that packages are installed in: first those of the calling environment, then those of
// the activated one.
func Sites() []string {
	sites := slices.DeleteFunc(filepath.SplitList(os.Getenv(PathVariable)), func(dir string) bool { return !filepath.IsAbs(dir) })
	for _, variable := range PrefixVariables {
		if prefix := os.Getenv(variable); prefix != "" {
			return append(sites, sitesUnder(prefix)...)
		}
	}
	return sites
}

// sitesUnder returns PREFIX/lib/python3.*/site-packages. It uses no pattern, since a prefix may have brackets in its name.
func sitesUnder(prefix string) (sites []string) {
	lib := filepath.Join(prefix, "lib")
	entries, _ := os.ReadDir(lib) // an environment that has been removed has no packages
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "python3") && e.IsDir() { // conda's python3.1 is a link to python3.12
			sites = append(sites, filepath.Join(lib, e.Name(), "site-packages"))
		}
	}
	return sites
}

// Version returns the version of a project in a site directory, or "" if its metadata are not there.
func Version(site, project string) string {
	entries, _ := os.ReadDir(site) // likewise
	for _, e := range entries {
		rest, isProject := strings.CutPrefix(e.Name(), strings.ReplaceAll(project, "-", "_")+"-")
		if version, ok := strings.CutSuffix(rest, ".dist-info"); isProject && ok {
			return version
		}
	}
	return ""
}

var forWorkers atomic.Bool

// SetForWorkers says whether this process is a cluster's worker, or starts some. The workers of a run must all have the
// same plugin, so the environment of the shell that happened to start one must not choose it.
func SetForWorkers(is bool) { forWorkers.Store(is) }

// ForWorkers returns the value of SetForWorkers.
func ForWorkers() bool { return forWorkers.Load() }
