package golang

import (
	"context"
	"errors"
	"fmt"
	goversion "go/version"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"

	"github.com/drey-sampler/drey/internal/version/build"
)

// AdaptModule makes the package buildable if its go.mod replaces drey by a directory that has changed since. It is then
// built through a substitute for go.mod (go build -modfile), and the user's files are not changed.
//
// The directory may be gone: a deleted clone, a cleaned cache, or a path on a colleague's machine. Then embedded, this
// program's own copy of the source, takes its place. Or it is a clone that was updated, and has newer requirements.
func (p *Package) AdaptModule(ctx context.Context, embedded fs.FS, notes io.Writer) error {
	file, named := replacedSource(p.module)
	dir, note := named, ""
	switch {
	case named == "":
		return nil
	case isModuleRoot(named):
		if source, err := readGoMod(named); err != nil || !requiresNewer(source, file) {
			return nil
		}
		note = fmt.Sprintf("go.mod lists older versions than drey's source in %s needs. Using the newer ones. "+
			"To make that permanent: go mod tidy", named)
	case embedded == nil:
		return nil
	default:
		var err error
		if dir, err = Unpack(embedded); err != nil || dir == named {
			return err
		}
		note = fmt.Sprintf("go.mod expects drey's source in %s, which does not exist. Using this drey's own copy. "+
			"To make that permanent: go mod edit -replace %s && go get .", named, modfile.AutoQuote(build.ModulePath+"="+dir))
	}
	if inWorkspace(ctx, p.module) {
		return nil
	}
	substitute, err := p.cachedDir("modfile")
	if err != nil {
		return err
	}
	if err := writeSubstitute(substitute, file, p.module, dir); err != nil {
		return err
	}
	p.modfile = filepath.Join(substitute, "go.mod")
	_, err = fmt.Fprintln(notes, "Note:", note)
	return err
}

// inWorkspace reports whether a go.work applies to a module. The go command then refuses -modfile, and selects newer
// versions by itself.
func inWorkspace(ctx context.Context, module string) bool {
	cmd := exec.CommandContext(ctx, "go", "env", "GOWORK")
	cmd.Dir = module
	out, _ := cmd.Output() // the build reports a go command that fails
	file := strings.TrimSpace(string(out))
	return file != "" && file != "off"
}

// replacedSource returns the go.mod of a module and the directory by which it replaces drey, or "" if the build uses no
// such directory. Errors in go.mod are left for the go command to report.
func replacedSource(module string) (*modfile.File, string) {
	if module == "" {
		return nil, ""
	}
	file, err := readGoMod(module)
	if err != nil || exists(filepath.Join(module, "vendor", "modules.txt")) {
		return nil, ""
	}
	for _, r := range file.Replace {
		if r.Old.Path != build.ModulePath || r.New.Version != "" {
			continue
		}
		dir := filepath.FromSlash(r.New.Path)
		if !filepath.IsAbs(dir) {
			dir = filepath.Join(module, dir)
		}
		return file, dir
	}
	return nil, ""
}

// requiresNewer reports whether source needs a later version of Go, or of a module, than user lists. The go command
// refuses to build such a module until its go.mod is updated.
func requiresNewer(source, user *modfile.File) bool {
	if source.Go != nil && user.Go != nil && goversion.Compare("go"+source.Go.Version, "go"+user.Go.Version) > 0 {
		return true
	}
	listed := map[string]string{}
	for _, r := range user.Require {
		listed[r.Mod.Path] = r.Mod.Version
	}
	return slices.ContainsFunc(source.Require, func(r *modfile.Require) bool {
		version, ok := listed[r.Mod.Path]
		return ok && semver.Compare(r.Mod.Version, version) > 0
	})
}

// writeSubstitute writes a copy of a module's go.mod that replaces drey by sourceDir, and the union of both go.sum files.
func writeSubstitute(into string, file *modfile.File, module, sourceDir string) error {
	if err := file.AddReplace(build.ModulePath, "", sourceDir, ""); err != nil {
		return err
	}
	file.Cleanup()
	goSum, err := os.ReadFile(filepath.Join(sourceDir, "go.sum"))
	if err != nil {
		return err
	}
	theirs, err := os.ReadFile(filepath.Join(module, "go.sum"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(
		replaceFile(filepath.Join(into, "go.sum"), slices.Concat(goSum, theirs)),
		replaceFile(filepath.Join(into, "go.mod"), modfile.Format(file.Syntax)),
	)
}

// replaceFile writes a file atomically, since a concurrent build may be reading it.
func replaceFile(path string, content []byte) error {
	staging := fmt.Sprintf("%s.%d", path, os.Getpid())
	if err := os.WriteFile(staging, content, 0o600); err != nil {
		return err
	}
	return os.Rename(staging, path)
}
