package lint

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const (
	kernelTableFile = "internal/settings/kernels.go"
	chainFolder     = "internal/sampler/chain"
)

// kernelNames recognises the expressions that name a kernel: string literals, and the constants that stand for them.
type kernelNames struct {
	literals, constants map[string]bool
}

// readKernelNames collects the names in the kernel table, and the constants of type chain.Kernel.
func readKernelNames(t *testing.T, all []textFile) kernelNames {
	names := kernelNames{map[string]bool{}, map[string]bool{"FitKernel": true, "Discrete": true, "Own": true}}
	for _, f := range all {
		if !f.isGo() || f.isTest() || f.path != kernelTableFile && f.folder() != chainFolder {
			continue
		}
		_, syntax := f.parse(t)
		ast.Inspect(syntax, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.KeyValueExpr:
				if f.path == kernelTableFile && types.ExprString(n.Key) == "Name" {
					names.literals[types.ExprString(n.Value)] = true
				}
			case *ast.ValueSpec:
				if n.Type != nil && types.ExprString(n.Type) == "Kernel" && len(n.Values) == 1 {
					names.constants[n.Names[0].Name] = true
					names.literals[strconv.Quote(strings.ToLower(n.Names[0].Name))] = true
				}
			}
			return true
		})
	}
	if !names.literals[`"nuts"`] || !names.constants["NUTS"] {
		t.Fatalf("found no kernel table in %s, or no constants in %s", kernelTableFile, chainFolder)
	}
	return names
}

// match reports whether e, in package pkg, names a kernel. Words such as "slice" have other meanings too, so a literal
// counts only if literals is set.
func (k kernelNames) match(e ast.Expr, pkg string, literals bool) bool {
	switch e := ast.Unparen(e).(type) {
	case *ast.BasicLit:
		return literals && k.literals[e.Value]
	case *ast.Ident:
		return (pkg == "chain" || pkg == "settings") && k.constants[e.Name]
	case *ast.SelectorExpr:
		from := types.ExprString(e.X)
		return (from == "chain" || from == "settings") && k.constants[e.Sel.Name]
	case *ast.CallExpr:
		conversions := []string{"string", "Kernel", "chain.Kernel"}
		return len(e.Args) == 1 && slices.Contains(conversions, types.ExprString(e.Fun)) && k.match(e.Args[0], pkg, literals)
	case *ast.KeyValueExpr:
		return k.match(e.Key, pkg, literals)
	}
	return false
}

// leaks returns the positions at which a file compares something with a kernel's name, or lists several names.
func (k kernelNames) leaks(file *ast.File) (at []token.Pos) {
	pkg := file.Name.Name
	compare := func(subject, name ast.Expr) {
		if k.match(name, pkg, subject != nil && strings.Contains(strings.ToLower(types.ExprString(subject)), "kernel")) {
			at = append(at, name.Pos())
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BinaryExpr:
			if n.Op == token.EQL || n.Op == token.NEQ {
				compare(n.X, n.Y)
				compare(n.Y, n.X)
			}
		case *ast.SwitchStmt:
			for _, clause := range n.Body.List {
				for _, name := range clause.(*ast.CaseClause).List {
					compare(n.Tag, name)
				}
			}
		case *ast.CompositeLit:
			others := func(e ast.Expr) bool { return !k.match(e, pkg, true) }
			if len(slices.DeleteFunc(slices.Clone(n.Elts), others)) > 1 {
				at = append(at, n.Pos())
			}
		}
		return true
	})
	return at
}

// TestNoKernelNames: outside the kernel table, code asks for a kernel's traits and never for its name. A kernel's own
// file in package chain is exempt, and so are tests and benchmarks, which are about particular kernels.
func TestNoKernelNames(t *testing.T) {
	all := files(t)
	names := readKernelNames(t, all)
	for _, f := range all {
		own := f.path == kernelTableFile || strings.HasPrefix(f.path, chainFolder+"/kernel_")
		if !f.isGo() || f.isTest() || own || withinAny(f.path, []string{"integration", "bench"}) {
			continue
		}
		set, syntax := f.parse(t)
		for _, at := range names.leaks(syntax) {
			t.Errorf("%s: asks for a kernel by name; use or add a trait in %s", set.Position(at), kernelTableFile)
		}
	}
}

// TestKernelNameLeaks checks the detector on planted cases.
func TestKernelNameLeaks(t *testing.T) {
	names := readKernelNames(t, files(t))
	for statement, want := range map[string]int{
		`_ = c.Kernel == string(chain.NUTS)`:           1,
		`_ = chain.SMC != k`:                           1,
		`_ = s.Kernel == settings.FitKernel`:           1,
		`_ = b.Kernel != settings.Own`:                 1,
		`_ = run.Settings.Kernel == "hmc"`:             1,
		`switch kernel { case "nuts", "svi": }`:        2,
		`_ = []chain.Kernel{chain.HMC, chain.MAMS}`:    1,
		`_ = map[string]bool{"sa": true, "ess": true}`: 1,
		`c.Kernel = string(chain.NUTS)`:                0,
		`_ = op == "slice"`:                            0,
		`_ = c.Traits().Variational`:                   0,
	} {
		_, syntax := textFile{"planted.go", []byte("package p\nfunc f() {\n" + statement + "\n}")}.parse(t)
		if got := len(names.leaks(syntax)); got != want {
			t.Errorf("%s: %d leaks, want %d", statement, got, want)
		}
	}
}
