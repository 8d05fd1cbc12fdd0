package golang

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/drey-sampler/drey/internal/version/build"
)

const (
	goDirective = "1.27.0" // the same as drey's own
	// replacedVersion is the go command's placeholder version for a module that is replaced by a directory.
	replacedVersion = "v0.0.0-00010101000000-000000000000"
)

// ReplacingModule returns go.mod and go.sum for a new module in dir that is built with drey's source in sourceDir. It
// copies drey's requirements, so that the go command has no version to look up.
func ReplacingModule(dir, sourceDir string) (goMod, goSum []byte, err error) {
	if sourceDir, err = filepath.Abs(sourceDir); err != nil {
		return nil, nil, err
	}
	drey, err := readGoMod(sourceDir)
	if err != nil {
		return nil, nil, err
	}
	if drey.Module == nil || drey.Module.Mod.Path != build.ModulePath || drey.Go == nil {
		return nil, nil, errors.New("it is not drey's source: its go.mod declares another module")
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "module %s\n\ngo %s\n\n", ModuleName(dir), drey.Go.Version)
	fmt.Fprintf(&b, "require %s %s\n\nrequire (\n", build.ModulePath, replacedVersion)
	for _, r := range drey.Require {
		fmt.Fprintf(&b, "\t%s %s // indirect\n", r.Mod.Path, r.Mod.Version)
	}
	fmt.Fprintf(&b, ")\n\nreplace %s => %s\n", build.ModulePath, modfile.AutoQuote(sourceDir))
	goSum, err = os.ReadFile(filepath.Join(sourceDir, "go.sum"))
	return b.Bytes(), goSum, err
}

// RequiringModule returns go.mod for a new module in dir that requires a published release of drey, or the latest if
// release is "". GetRequirements completes it.
func RequiringModule(dir, release string) []byte {
	goMod := fmt.Appendf(nil, "module %s\n\ngo %s\n", ModuleName(dir), goDirective)
	if release != "" {
		goMod = fmt.Appendf(goMod, "\nrequire %s %s\n", build.ModulePath, release)
	}
	return goMod
}

// GetRequirements adds the modules that the package in dir imports to go.mod and go.sum. It runs go get, because
// go mod tidy would also download the dependencies of their tests.
func GetRequirements(ctx context.Context, dir string) error {
	cmd := exec.CommandContext(ctx, "go", "get", ".")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go get in %s: %w\n%s", dir, err, bytes.TrimSpace(out))
	}
	return nil
}

// ModuleName derives a module path from the name of a directory.
func ModuleName(dir string) string {
	abs, err := filepath.Abs(dir)
	if err != nil {
		abs = dir
	}
	name := strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '-', r == '_':
			return r
		}
		return '-'
	}, filepath.Base(abs))
	if name = strings.Trim(name, "-"); name == "" {
		return "model"
	}
	if slices.Contains(strings.Fields(reservedNames), name) {
		return name + "-model"
	}
	return name
}

// reservedNames are Go's standard packages and package patterns, which can't be module paths.
const reservedNames = `all archive arena bufio builtin bytes cmd cmp compress container context crypto database debug embed
	encoding errors expvar flag fmt go hash html image index internal io iter log main maps math mime net os path plugin
	reflect regexp runtime simd slices sort std strconv strings structs sync syscall testing text time tool unicode unique
	unsafe vendor weak work`

func readGoMod(dir string) (*modfile.File, error) {
	path := filepath.Join(dir, "go.mod")
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return modfile.Parse(path, text, nil)
}

// modulePath returns the module path that dir's go.mod declares, or "".
func modulePath(dir string) string {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err != nil {
		return ""
	}
	return modfile.ModulePath(text)
}
