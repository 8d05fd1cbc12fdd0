package golang

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Package is a main package with a model: a directory, or one file of it.
type Package struct {
	Dir    string // absolute
	file   string // "" for all files
	module string // root of the module, or ""
	// modfile is a substitute for the module's go.mod, or "". See AdaptModule.
	modfile string
}

// Open returns the package that a command-line argument names: a directory or a .go file. ok is false if it names
// neither.
func Open(word string) (p Package, ok bool, err error) {
	info, err := os.Stat(word)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Package{}, false, nil
	case err != nil:
		return Package{}, false, err
	case !info.IsDir() && filepath.Ext(word) != ".go":
		return Package{}, false, nil
	}
	if p.Dir, err = filepath.Abs(word); err != nil {
		return Package{}, false, err
	}
	if p.Dir, err = filepath.EvalSymlinks(p.Dir); err != nil {
		return Package{}, false, err
	}
	if !info.IsDir() {
		p.Dir, p.file = filepath.Split(p.Dir)
		p.Dir = filepath.Clean(p.Dir)
	}
	p.module = moduleAbove(p.Dir)
	return p, true, nil
}

// Find returns the package with an import path in the module that contains dir.
func Find(importPath, dir string) (Package, bool) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return Package{}, false
	}
	root := moduleAbove(dir)
	if root == "" || importPath == "" {
		return Package{}, false
	}
	below, ok := strings.CutPrefix(importPath+"/", modulePath(root)+"/")
	if !ok {
		return Package{}, false
	}
	p, ok, err := Open(filepath.Join(root, filepath.FromSlash(below)))
	return p, ok && err == nil
}

// moduleAbove returns the root of the module that contains dir, or "".
func moduleAbove(dir string) string {
	for above := ""; above != dir; above, dir = dir, filepath.Dir(dir) {
		if isModuleRoot(dir) {
			return dir
		}
	}
	return ""
}

// isModuleRoot reports whether dir has a go.mod file.
func isModuleRoot(dir string) bool {
	info, err := os.Stat(filepath.Join(dir, "go.mod"))
	return err == nil && !info.IsDir()
}

// workingDir returns the working directory with symbolic links resolved, or "" if it has been deleted.
func workingDir() string {
	here, err := os.Getwd()
	if err == nil {
		here, err = filepath.EvalSymlinks(here)
	}
	if err != nil {
		return ""
	}
	return here
}

// target returns the directory and the argument for go build. The directory is the user's if that is inside the module,
// so that compiler errors have paths relative to it.
func (p Package) target() (dir, target string, err error) {
	if p.module == "" {
		return "", "", fmt.Errorf("%s belongs to no Go module: drey init DIR makes a directory one, with a model if it has none", p.Dir)
	}
	here := workingDir()
	if inside, err := filepath.Rel(p.module, here); err != nil || !filepath.IsLocal(inside) || moduleAbove(here) != p.module {
		return p.Dir, "." + string(filepath.Separator) + p.file, nil
	}
	below, err := filepath.Rel(here, filepath.Join(p.Dir, p.file))
	if err == nil && !strings.HasPrefix(below, ".") {
		below = "." + string(filepath.Separator) + below
	}
	return here, below, err
}
