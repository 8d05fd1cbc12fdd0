package golang

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Package is a main package with a model: a directory, or one file of it.
type Package struct {
	Dir    string // absolute
	file   string // "" for all files
	module string // directory of the module, "" where there is none
}

// Open returns the package that a word names: a directory, or a file that ends in .go. ok is false where it names neither.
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

// Find returns the package of an import path in the module that a directory belongs to.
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

// moduleAbove returns the directory of the module that a directory belongs to, "" if it belongs to none.
func moduleAbove(dir string) string {
	for above := ""; above != dir; above, dir = dir, filepath.Dir(dir) {
		if info, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil && !info.IsDir() {
			return dir
		}
	}
	return ""
}

// modulePath returns the path that a module's go.mod declares.
func modulePath(root string) string {
	f, err := os.Open(filepath.Join(root, "go.mod"))
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }() // it was read
	for lines := bufio.NewScanner(f); lines.Scan(); {
		line, _, _ := strings.Cut(lines.Text(), "//")
		if words := strings.Fields(line); len(words) == 2 && words[0] == "module" {
			if plain, err := strconv.Unquote(words[1]); err == nil {
				return plain
			}
			return words[1]
		}
	}
	return ""
}

// userIn returns the directory that the user is in, "" where it is gone.
func userIn() string {
	here, err := os.Getwd()
	if err == nil {
		here, err = filepath.EvalSymlinks(here)
	}
	if err != nil {
		return ""
	}
	return here
}

// target returns where the go command is to be called, and what it is to build: from where the user is if that is in the module, so that the
// compiler's errors have paths from there.
func (p Package) target() (dir, target string, err error) {
	if p.module == "" {
		return "", "", fmt.Errorf("%s belongs to no Go module: drey init DIR makes a directory one, with a model if it has none", p.Dir)
	}
	here := userIn()
	if inside, err := filepath.Rel(p.module, here); err != nil || !filepath.IsLocal(inside) || moduleAbove(here) != p.module {
		return p.Dir, "." + string(filepath.Separator) + p.file, nil
	}
	below, err := filepath.Rel(here, filepath.Join(p.Dir, p.file))
	if err == nil && !strings.HasPrefix(below, ".") {
		below = "." + string(filepath.Separator) + below
	}
	return here, below, err
}
