package lint

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var cross = flag.Bool("cross", false, "type-check all packages and tests for the other platforms")

// TestCrossBuilds: everything is well typed, tests too, for the machines that drey is made for, without a C compiler. Types are checked
// from source, for compilers would take minutes; make cross compiles and links drey for the same machines.
func TestCrossBuilds(t *testing.T) {
	if !*cross {
		t.Skip("skipped: make lint runs it, since it type-checks 1,500 packages for each platform")
	}
	files(t) // so that go test takes a result from its cache only while the source is the same
	parsed := syntaxes{set: token.NewFileSet(), files: map[string]*ast.File{}}
	for _, target := range []string{"linux/arm64", "darwin/arm64", "windows/amd64"} {
		t.Run(strings.ReplaceAll(target, "/", "-"), func(t *testing.T) {
			system, machine, _ := strings.Cut(target, "/")
			packages, err := listed(system, machine)
			if err != nil {
				t.Fatal(err)
			}
			if err := parsed.check(packages, machine); err != nil {
				t.Error(err)
			}
		})
	}
}

// listedPackage is what go list says of a package, or of one as a test has it.
type listedPackage struct {
	Dir, ImportPath, ForTest string
	Name                     string
	GoFiles                  []string
	ImportMap                map[string]string
	Module                   *struct {
		Main      bool
		GoVersion string
	}
}

// listed returns the packages of the module for a machine, and all that they import, each after its imports.
func listed(system, machine string) ([]listedPackage, error) {
	cmd := exec.Command("go", "list", "-deps", "-test", "-json=Dir,ImportPath,ForTest,Name,GoFiles,ImportMap,Module", "./...")
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "GOOS="+system, "GOARCH="+machine, "CGO_ENABLED=0")
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, complaints.String())
	}
	var packages []listedPackage
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listedPackage
		if err := d.Decode(&p); err == io.EOF {
			return packages, nil
		} else if err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
}

// ours reports whether p is of this module.
func (p listedPackage) ours() bool { return p.Module != nil && p.Module.Main }

// own returns the path of the package whose files p has, those of its tests too; "" where p is compiled anew for the tests of another.
func (p listedPackage) own() string {
	path, _, _ := strings.Cut(p.ImportPath, " ")
	if p.ForTest != "" && strings.TrimSuffix(path, "_test") != p.ForTest {
		return ""
	}
	return path
}

// syntaxes holds files that were parsed, for machines have most in common.
type syntaxes struct {
	set   *token.FileSet
	files map[string]*ast.File
}

// parse returns the syntax of a file, without what functions do unless it is ours.
func (s syntaxes) parse(path string, ours bool) (*ast.File, error) {
	if f := s.files[path]; f != nil {
		return f, nil
	}
	f, err := parser.ParseFile(s.set, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, d := range f.Decls {
		if d, ok := d.(*ast.FuncDecl); ok && !ours && d.Body != nil {
			d.Body.List = nil
		}
	}
	s.files[path] = f
	return f, nil
}

// importer finds the packages that one imports among those checked before it.
type importer struct {
	known map[string]*types.Package
	names map[string]string // of what go list calls otherwise than the source does
}

func (i importer) Import(path string) (*types.Package, error) {
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	if name, ok := i.names[path]; ok {
		path = name
	}
	if p := i.known[path]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("no package %s", path)
}

// check checks the types of packages; what functions do is checked of ours alone, once each.
func (s syntaxes) check(packages []listedPackage, machine string) error {
	tested := map[string]bool{}
	for _, p := range packages {
		if p.ForTest != "" {
			tested[p.own()] = true
		}
	}
	var problems []error
	known := map[string]*types.Package{}
	for _, p := range packages {
		if p.ImportPath == "unsafe" || strings.HasSuffix(p.ImportPath, ".test") { // the latter is the main function of tests
			continue
		}
		whole := p.ours() && p.own() != "" && (p.ForTest != "" || !tested[p.own()])
		config := types.Config{
			Importer: importer{known, p.ImportMap}, Sizes: types.SizesFor("gc", machine), IgnoreFuncBodies: !whole,
			Error: func(err error) {
				if p.ours() {
					problems = append(problems, err)
				}
			},
		}
		if p.Module != nil && p.Module.GoVersion != "" {
			config.GoVersion = "go" + p.Module.GoVersion
		}
		var syntax []*ast.File
		for _, name := range p.GoFiles {
			f, err := s.parse(filepath.Join(p.Dir, name), p.ours())
			if err != nil {
				return err
			}
			syntax = append(syntax, f)
		}
		checked, err := config.Check(strings.Fields(p.ImportPath)[0], s.set, syntax, nil)
		if err != nil && !p.ours() {
			return fmt.Errorf("%s: %w", p.ImportPath, err)
		}
		known[p.ImportPath] = checked
	}
	return errors.Join(problems...)
}
