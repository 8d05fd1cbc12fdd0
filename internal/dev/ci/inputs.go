package main

// This file identifies the content of the files that can affect a step.

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"runtime"
	"slices"
	"strings"
)

// commonInputs are the patterns of the files that can affect every step.
var commonInputs = []string{"go.mod", "go.sum", "Makefile", ".ci/install", "internal/dev/gotest/*.go"}

// A checkout is the state of the working directory, which is the root of a module and of its repository.
type checkout struct {
	commit   string                       // followed by + if files have changed since
	files    map[string][sha256.Size]byte // those that git doesn't ignore
	packages map[string]goPackage         // by folder
}

// goPackage is what go list prints of a package.
type goPackage struct {
	ImportPath                         string
	Module                             struct{ Path string }
	Imports, TestImports, XTestImports []string
	EmbedFiles                         []string
}

// folderOf returns the folder of a package of p's module, and false for any other.
func (p goPackage) folderOf(importPath string) (string, bool) {
	rest, ours := strings.CutPrefix(importPath+"/", p.Module.Path+"/")
	return path.Clean(rest), ours
}

func readCheckout() (*checkout, error) {
	commit, errCommit := output("git", "describe", "--always", "--abbrev=8", "--exclude=*", "--dirty=+")
	names, errNames := output("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	listed, errListed := output("go", "list", "-e", "-json=ImportPath,Module,Imports,TestImports,XTestImports,EmbedFiles", "./...")
	if err := errors.Join(errCommit, errNames, errListed); err != nil {
		return nil, fmt.Errorf("the release test runs in the root of a clone: %w", err)
	}
	c := &checkout{commit: strings.TrimSpace(commit), files: map[string][sha256.Size]byte{}, packages: map[string]goPackage{}}
	for name := range strings.SplitSeq(strings.TrimSuffix(names, "\x00"), "\x00") {
		if info, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) || (err == nil && info.IsDir()) {
			continue // deleted, or a link to a folder
		}
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		c.files[name] = sha256.Sum256(text)
	}
	for packages := json.NewDecoder(strings.NewReader(listed)); packages.More(); {
		var p goPackage
		if err := packages.Decode(&p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		folder, _ := p.folderOf(p.ImportPath)
		c.packages[folder] = p
	}
	return c, nil
}

func output(name string, args ...string) (string, error) {
	var said bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", cmd, err, bytes.TrimSpace(said.Bytes()))
	}
	return string(out), nil
}

// digest identifies the version of Go, and the names and contents of the files that can affect a step.
func (c *checkout) digest(s step) (string, error) {
	names := slices.Sorted(maps.Keys(c.files))
	for _, input := range s.inputs {
		if !slices.ContainsFunc(names, func(name string) bool { return within(name, input) }) {
			return "", fmt.Errorf("the input %s of the step %q doesn't exist: correct the list of steps", input, s.command)
		}
	}
	compiled := c.compiledFor(s.inputs, names)
	sum := sha256.New()
	fmt.Fprintln(sum, runtime.Version())
	for _, name := range names {
		isCommon := slices.ContainsFunc(commonInputs, func(pattern string) bool {
			matches, _ := path.Match(pattern, name)
			return matches
		})
		if len(s.inputs) == 0 || isCommon || compiled[name] || withinAny(name, s.inputs) {
			fmt.Fprintf(sum, "%q %x\n", name, c.files[name])
		}
	}
	return fmt.Sprintf("%x", sum.Sum(nil)), nil
}

// compiledFor returns the files among names that are compiled or embedded into the Go packages within some inputs, or into
// their tests.
func (c *checkout) compiledFor(inputs, names []string) map[string]bool {
	files, folders := map[string]bool{}, map[string]bool{}
	var add func(by goPackage, imports []string)
	add = func(by goPackage, imports []string) {
		for _, importPath := range imports {
			folder, ours := by.folderOf(importPath)
			if !ours || folders[folder] {
				continue
			}
			folders[folder] = true
			p := c.packages[folder]
			for _, name := range p.EmbedFiles {
				files[path.Join(folder, name)] = true
			}
			add(p, p.Imports)
		}
	}
	for folder, p := range c.packages {
		if withinAny(folder, inputs) {
			add(p, slices.Concat(p.Imports, p.TestImports, p.XTestImports))
		}
	}
	for _, name := range names { // go list would leave out the files of other platforms
		isSource := path.Ext(name) == ".s" || (path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go"))
		if isSource && folders[path.Dir(name)] {
			files[name] = true
		}
	}
	return files
}

// within reports whether name is a file or folder, or lies in it.
func within(name, folder string) bool { return name == folder || strings.HasPrefix(name, folder+"/") }

func withinAny(name string, folders []string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return within(name, folder) })
}
