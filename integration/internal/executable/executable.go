// Package executable gives tests the drey command, which make links once for all packages.
package executable

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"

	_ "github.com/drey-sampler/drey" // gives a test the executable's version
	"github.com/drey-sampler/drey/internal/version/build"
)

// variable names a drey that is already built. It is not DREY_BINARY, which a user of Python or R may have set to a
// release.
const variable = "DREY_TEST_BINARY"

// builtIn is the temporary directory of the executable, if this process built it.
var builtIn string

// Drey returns the absolute path of the command: that in DREY_TEST_BINARY, or else one that the first call builds.
var Drey = sync.OnceValues(func() (string, error) {
	if path := os.Getenv(variable); path != "" {
		if !filepath.IsAbs(path) {
			return "", fmt.Errorf("%s=%s: want an absolute path", variable, path)
		}
		// go test records this access, and so discards a cached result when the executable changes.
		if _, err := os.Stat(path); err != nil {
			return "", fmt.Errorf("%s: %w: unset it, and the tests build drey", variable, err)
		}
		return path, nil
	}
	var err error
	if builtIn, err = os.MkdirTemp("", "drey-test-"); err != nil {
		return "", err
	}
	return Build(builtIn, "cmd/drey")
})

// Remove deletes what Drey has built, if anything. TestMain calls it after the tests.
func Remove() {
	if builtIn != "" {
		_ = os.RemoveAll(builtIn)
	}
}

// Build builds a command of this module, such as cmd/drey, into dir, and returns its path. It sets no flags, so that
// the build reuses the packages that were compiled with the ambient GOFLAGS.
func Build(dir, command string) (string, error) {
	path := filepath.Join(dir, filepath.Base(command))
	if runtime.GOOS == "windows" {
		path += ".exe"
	}
	if out, err := exec.Command("go", "build", "-o", path, build.ModulePath+"/"+command).CombinedOutput(); err != nil {
		return "", fmt.Errorf("go build %s: %w\n%s", command, err, out)
	}
	return path, nil
}
