package lint

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
)

// everything marks, in the table, packages that may import any of ours and that none of the others may import.
const everything = "*"

// below maps each package, with its subpackages, to our packages in the layer directly below. It may import those and
// anything below them, and nothing else of ours, so dependencies point one way. A package without a row uses that of
// its nearest parent folder; every folder must be covered by one.
var below = map[string][]string{
	"pkg":                     {"internal/version/checksum"}, // digests of sources
	"internal/numeric/scalar": {},
	"internal/numeric/lanes":  {},
	"pkg/tensor":              {"internal/numeric/scalar", "internal/numeric/lanes", "internal/system"},
	"pkg/rng":                 {"internal/compiler"},
	"pkg/ode":                 {"pkg/tensor/solve"},
	"pkg/dist":                {"pkg/rng"},
	"pkg/dataset":             {"pkg/tensor/stablehlo", "internal/text"},
	"pkg/bundle":              {"pkg/dist", "pkg/dataset"},
	"pkg/model":               {"pkg/bundle"},
	"pkg/gp":                  {"pkg/model"},
	"pkg/gmrf":                {"pkg/model", "internal/numeric"},
	"pkg/regress":             {"pkg/model", "internal/numeric"},
	"pkg/network":             {"pkg/model"},
	"pkg/kernels":             {"pkg/bundle"},
	"internal/numeric/lbfgs":  {"internal/compiler"},
	"internal/sampler/svi":    {"pkg/kernels", "internal/numeric/lbfgs"},
	"pkg/adapt":               {"pkg/diag", "internal/numeric"},
	"internal/engine":         {"internal/engine/wasm/internal/module", "pkg/tensor/stablehlo", "internal/system"},
	"pkg/diag":                {"internal/format/fields"},
	"internal/format/fields":  {},
	"pkg/records":             {"internal/store"},
	"internal/store":          {"internal/system", "pkg/diag", "internal/numeric/scalar", "internal/text", "internal/settings", "internal/format/arrow", "internal/format/parquet"},

	"pkg/transport":        {"internal/system", "internal/settings", "internal/format/fields", "internal/numeric/scalar"},
	"pkg/tensor/eval":      {"internal/compiler/expand"},
	"pkg/tensor/special":   {"pkg/tensor/eval"},
	"pkg/tensor/linalg":    {"internal/compiler/grad", "internal/compiler/vmap"},
	"pkg/tensor/stablehlo": {"internal/compiler"},
	"pkg/tensor/solve":     {"internal/compiler"},

	"internal/engine/native":                 {"internal/numeric/lanes"},
	"internal/engine/wasm/internal/schedule": {"internal/compiler"},
	"internal/engine/wasm/internal/avx":      {"internal/engine/wasm/internal/schedule", "internal/engine/native"},
	"internal/engine/wasm/internal/cores":    {},
	"internal/engine/wasm/internal/module":   {"internal/engine/wasm/internal/avx", "internal/engine/wasm/internal/cores"},

	// The folders of internal, from the bottom up, as in docs/design.md.
	"internal/text":         {},
	"internal/settings":     {},
	"internal/system":       {},
	"internal/version":      {"internal/version/build", "internal/engine", "internal/store"},
	"internal/compiler":     {"pkg/tensor/special", "pkg/tensor/linalg"},
	"internal/numeric":      {"internal/system", "pkg/rng"},
	"internal/format":       {"internal/format/datafile/spreadsheet", "internal/format/datafile/jsondata", "internal/format/datafile/statistical", "internal/format/datafile/columnar", "internal/format/datafile/verbatim", "internal/store"},
	"internal/frontend":     {"internal/format", "internal/version/build", "pkg/gmrf", "pkg/gp", "pkg/ode", "pkg/regress"},
	"internal/execute":      {"internal/format", "internal/engine", "pkg/transport"},
	"internal/rows":         {"internal/execute", "internal/numeric", "pkg/bundle"},
	"internal/posterior":    {"internal/rows", "internal/numeric/normal", "internal/numeric/lbfgs"},
	"internal/transportmap": {"internal/posterior", "pkg/kernels"},
	"internal/sampler":      {"internal/sampler/job", "internal/transportmap/regression", "internal/transportmap/block", "internal/transportmap/multilevel", "internal/version", "pkg/model"},
	"internal/verdict":      {"internal/posterior", "pkg/adapt", "pkg/diag", "internal/sampler/svi"},
	"internal/cluster":      {"internal/cluster/worker", "internal/verdict", "internal/version/build"},
	"internal/analysis":     {"internal/sampler", "internal/verdict", "internal/frontend"},
	"internal/provision":    {"internal/cluster", "internal/provision/image", "deploy/manifests"},
	"internal/run":          {"internal/analysis", "internal/provision"},
	"internal/view":         {"internal/run"},
	"internal/cmdstan":      {"internal/run"},
	"internal/dashboard":    {"internal/view"},
	"internal/daemon":       {"internal/dashboard"},
	"internal/cli":          {"internal/view"},
	".":                     {"internal/cli", "pkg"},

	// Workers run a model's programs without the modelling language, the plan or the fits of maps.
	"internal/cluster/worker":   {"internal/sampler/job", "internal/cluster/feature"},
	"internal/cluster/feature":  {"internal/store", "pkg/transport"},
	"internal/sampler/job":      {"internal/sampler/chain"},
	"internal/sampler/chain":    {"internal/sampler/lockstep", "internal/sampler/blackbox", "internal/sampler/svi"},
	"internal/sampler/blackbox": {"internal/rows"},
	"internal/sampler/lockstep": {"internal/posterior", "pkg/kernels"},

	// Neither kind of map depends on the other.
	"internal/transportmap/regression": {"internal/transportmap"},
	"internal/transportmap/block":      {"internal/transportmap"},
	"internal/transportmap/multilevel": {"internal/transportmap"},

	// These stand lower or higher than the rest of their folders.
	"internal/compiler/expand":    {"pkg/tensor"},
	"internal/compiler/grad":      {"pkg/tensor"},
	"internal/compiler/cost":      {"pkg/tensor"},
	"internal/compiler/vmap":      {"internal/compiler/cost"},
	"internal/version/build":      {},
	"internal/version/checksum":   {},
	"internal/format/bound":       {"internal/text"},
	"internal/format/arrow":       {"internal/format/bound"},
	"internal/format/parquet":     {"internal/format/bound"},
	"internal/format/objectstore": {"internal/system"},
	"internal/provision/image":    {},
	"internal/numeric/normal":     {"pkg/adapt", "pkg/bundle"},
	"internal/cli/languages":      {"internal/cmdstan", "internal/cli"},

	// The readers of data files know nothing of where a file is, or of the other files of its table.
	"internal/format/datafile/limit":       {"internal/system", "internal/format/bound"},
	"internal/format/datafile/column":      {"pkg/dataset", "internal/format/bound"},
	"internal/format/datafile/delimited":   {"internal/format/datafile/column", "internal/format/datafile/limit"},
	"internal/format/datafile/spreadsheet": {"internal/format/datafile/delimited"},
	"internal/format/datafile/spool":       {"internal/format/datafile/column", "internal/format/arrow", "internal/format/parquet"},
	"internal/format/datafile/verbatim":    {"internal/format/datafile/columnar", "internal/format/datafile/spool"},
	"internal/format/datafile/jsondata":    {"internal/format/datafile/column"},
	"internal/format/datafile/statistical": {"internal/format/datafile/column", "internal/format/datafile/limit"},
	"internal/format/datafile/columnar":    {"internal/format/datafile/column", "internal/format/datafile/limit", "internal/format/arrow", "internal/format/parquet", "internal/format/objectstore"},

	"examples": {"pkg/gmrf", "pkg/gp", "pkg/network", "pkg/ode", ".", "bench/recipe"},
	"docs":     {"internal/text"}, // the pages that drey help shows
	"cmd":      {"docs", "examples", "internal/daemon", "internal/cli/languages"},
	"deploy":   {"deploy/manifests", "internal/provision/image"},

	"deploy/manifests": {},
	"deploy/release":   {"internal/version/build"}, // compiled before every wheel, so it stays small

	"internal/dev":            {},
	"internal/dev/testbucket": {"internal/format/objectstore"},
	"internal/dev/testmodels": {"internal/dev", "internal/sampler"},

	"integration": {everything},
	"bench":       {everything},

	"bench/recipe": {}, // synthetic data from a known formula, also used by an example
}

// foreign lists the third-party modules that each package, with its subpackages, imports. A package without a row
// imports none.
var foreign = map[string][]string{
	"pkg/diag":                             {"gonum.org/v1/gonum", "golang.org/x/sys"},
	"internal/numeric":                     {"golang.org/x/sys"},
	"internal/engine/native":               {"golang.org/x/sys"},
	"internal/engine/wasm":                 {"github.com/tetratelabs/wazero"},
	"internal/engine/xla":                  {"golang.org/x/sys"},
	"pkg/network":                          {"github.com/gomlx/gomlx", "github.com/gomlx/compute"},
	"examples/vae":                         {"github.com/gomlx/gomlx"},
	"examples/prodlda":                     {"github.com/gomlx/gomlx"},
	"examples/bnn":                         {"github.com/gomlx/gomlx"},
	"pkg/records":                          {"github.com/apache/arrow-go/v18"},
	"internal/store":                       {"golang.org/x/sys"},
	"pkg/transport/nats":                   {"github.com/nats-io/nats-server/v2"},
	"pkg/transport/natsclient":             {"github.com/nats-io/nats.go"},
	"internal/format/objectstore/cloud":    {"github.com/aws/aws-sdk-go-v2", "golang.org/x/oauth2"},
	"internal/format/arrow":                {"github.com/klauspost/compress", "github.com/pierrec/lz4/v4"},
	"internal/format/datafile/limit":       {"github.com/klauspost/compress", "github.com/mikelolasagasti/xz"},
	"internal/format/datafile/statistical": {"github.com/klauspost/compress", "golang.org/x/text"},
	"internal/format/parquet":              {"github.com/andybalholm/brotli", "github.com/klauspost/compress", "github.com/pierrec/lz4/v4"},
	"internal/cluster/coordinator/replica": {"github.com/hashicorp/raft", "github.com/hashicorp/raft-boltdb/v2", "go.etcd.io/bbolt"},
	"internal/cluster/coordinator/shell":   {"golang.org/x/sync"},
	"internal/provision/image":             {"github.com/klauspost/compress", "golang.org/x/crypto/x509roots/fallback"},
	"internal/provision/publish":           {"github.com/google/go-containerregistry"},
	"integration/kubernetes/registry":      {"github.com/google/go-containerregistry"},
	"internal/cluster/metrics":             {"github.com/prometheus/client_golang"},
	"internal/view/canvas":                 {"golang.org/x/image"},
	"internal/frontend/golang":             {"golang.org/x/mod"},
	"internal/system/dirlock":              {"golang.org/x/sys"},
	"internal/provision":                   {"golang.org/x/sys"},
	"deploy/helm":                          {"sigs.k8s.io/yaml"},
	"internal/cli":                         {"github.com/spf13/cobra", "github.com/spf13/pflag", "golang.org/x/sys", "golang.org/x/term"},
	"integration":                          {"gonum.org/v1/gonum"},
	"internal/dev/testmodels":              {"gonum.org/v1/gonum"},
	"integration/reference":                {"github.com/spf13/cobra"},
}

// pure are the packages whose results depend on nothing but their arguments.
var pure = []string{"internal/numeric/scalar", "internal/numeric/lanes", "pkg/tensor",
	"internal/compiler/algebra", "internal/compiler/cost", "internal/compiler/enumerate", "internal/compiler/expand", "internal/compiler/grad", "internal/compiler/loops",
	"internal/compiler/lower", "internal/compiler/markov", "internal/compiler/mixed", "internal/compiler/pieces", "internal/compiler/prologue",
	"internal/compiler/reduce", "internal/compiler/scattermax", "internal/compiler/simplify", "internal/compiler/sliding", "internal/compiler/solver", "internal/compiler/subjects", "internal/compiler/tile",
	"internal/compiler/vmap", "internal/compiler/workload",
	"pkg/rng", "pkg/ode", "pkg/dist", "pkg/dataset", "pkg/bundle", "pkg/model", "pkg/gp", "pkg/network", "pkg/kernels", "pkg/adapt", "internal/numeric/lbfgs", "internal/sampler/svi", "pkg/diag"}

// impure lists the standard library packages, with their subpackages, that pure packages must not import.
var impure = []string{"net", "os", "time", "log/slog", "sync"}

// generators are commands within pure packages that write their source code.
var generators = []string{"internal/compiler/expand/internal/remez"}

// pkg is what the import tests need of a package.
type pkg struct {
	path    string // folder from the root, "." for the root
	imports []string
}

// packages returns the packages of the module.
func packages(t *testing.T) []pkg {
	t.Helper()
	files(t) // invalidates go test's cached result when the source changes
	all, err := list()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

var list = sync.OnceValues(func() ([]pkg, error) {
	cmd := exec.Command("go", "list", "-json=ImportPath,Imports", "./...")
	cmd.Dir = root
	var problems strings.Builder
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, problems.String())
	}
	var all []pkg
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); {
		var p struct {
			ImportPath string
			Imports    []string
		}
		if err := dec.Decode(&p); err != nil {
			return nil, err
		}
		all = append(all, pkg{local(p.ImportPath), p.Imports})
	}
	return all, nil
})

// local returns the folder of one of our packages, or "" for a third-party one.
func local(importPath string) string {
	if importPath == module {
		return "."
	}
	path, ok := strings.CutPrefix(importPath, module+"/")
	if !ok {
		return ""
	}
	return path
}

// TestImportDirection checks that a package imports only from lower layers.
func TestImportDirection(t *testing.T) {
	for _, p := range packages(t) {
		from := rowOf(p.path)
		if from == "" {
			t.Errorf("%s has no row in the table of imports", p.path)
			continue
		}
		for _, i := range p.imports {
			to := local(i)
			if to == "" {
				continue
			}
			if row := rowOf(to); row != from && !reaches(from, row) {
				t.Errorf("%s imports %s, which does not stand below it", p.path, to)
			}
		}
	}
}

// TestTable checks the table against edges that the architecture names.
func TestTable(t *testing.T) {
	if row := rowOf("internal/unlisted"); row != "" {
		t.Errorf("an unlisted folder has the row %q", row)
	}
	for _, c := range []struct {
		from, to string
		want     bool
	}{
		{"pkg/rng", "pkg/tensor", true},
		{"pkg/tensor", "pkg/rng", false},
		{"pkg/model", "internal/compiler/grad", true},
		{"pkg/kernels", "pkg/adapt", false},
		{"pkg/adapt", "pkg/kernels", false},
		{"internal/engine/wasm", "internal/compiler/simplify", true},
		{"internal/engine/wasm", "pkg/model", false},
		{"pkg/kernels", "pkg/model", false}, // a model's programs will do
		{"internal/cluster/worker", "pkg/model", false},
		{"internal/engine/wasm/internal/schedule", "internal/engine/native", false},
		{"internal/engine/wasm/internal/avx", "internal/engine/wasm", false},
		{"pkg/diag", "pkg/tensor", false},
		{"internal/store/parquetfile", "pkg/diag", true},
		{"internal/store", "pkg/tensor", false},
		{"pkg/transport/nats", "internal/store", false},
		{"pkg/transport", "internal/cluster/coordinator", false},
		{"internal/sampler/chain", "pkg/dist", true},
		{"internal/sampler/chain", "internal/cluster/worker", false},
		{"internal/posterior/audit", "internal/transportmap", false},
		{"internal/posterior/density", "internal/sampler/chain", false},
		{"internal/cluster/coordinator", "internal/provision/kube", false},
		{"internal/run/local", ".", false},
		{"internal/analysis/loo", "internal/view/plot", false},
		{"internal/view/summary", "internal/cli", false},
		{"internal/sampler/plan", "internal/frontend/stan", false},
		{".", "internal/sampler/chain", true},
		{"examples/gp", "pkg/dist", true},
		{"examples/gp", ".", true},
		{".", "examples/gp", false},
		{"cmd/drey", "examples/gp", true},
		{"internal/cli", "examples/gp", false},
		{"integration/posteriors", "internal/run/local", true},
		{"integration/posteriors", "bench/recipe", true},
		{"integration/posteriors", "bench/cmd/slowworker", false},
		{"internal/run/local", "bench/recipe", false},
		{"pkg/tensor", "integration/internal/table", false},
	} {
		if from, to := rowOf(c.from), rowOf(c.to); from == to || reaches(from, to) != c.want {
			t.Errorf("%s → %s: %v, want %v", c.from, c.to, !c.want, c.want)
		}
	}
}

// rowOf returns the key of a package's row in below, "" if it has none.
func rowOf(path string) string {
	best := ""
	for key := range below {
		if within(path, key) && len(key) > len(best) {
			best = key
		}
	}
	return best
}

// reaches reports whether the row to is below the row from, at any depth.
func reaches(from, to string) bool {
	for _, next := range below[from] {
		if next == everything {
			return !slices.Contains(below[to], everything)
		}
		if next == to || reaches(next, to) {
			return true
		}
	}
	return false
}

// within reports whether path is key or below it. The root contains only itself.
func within(path, key string) bool {
	return path == key || key != "." && strings.HasPrefix(path, key+"/")
}

func withinAny(path string, keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return within(path, key) })
}

// TestForeignImports checks that third-party modules are imported only where the table allows.
func TestForeignImports(t *testing.T) {
	for _, p := range packages(t) {
		for _, i := range p.imports {
			if first, _, _ := strings.Cut(i, "/"); !strings.Contains(first, ".") || local(i) != "" {
				continue
			}
			allowed := false
			for key, modules := range foreign {
				allowed = allowed || within(p.path, key) && withinAny(i, modules)
			}
			if !allowed {
				t.Errorf("%s imports %s: no row of the table says so", p.path, i)
			}
		}
	}
}

// TestPureImports checks that pure packages use no clock, file, network or lock.
func TestPureImports(t *testing.T) {
	for _, p := range packages(t) {
		if !withinAny(p.path, pure) || slices.Contains(generators, p.path) {
			continue
		}
		for _, i := range p.imports {
			if withinAny(i, impure) {
				t.Errorf("%s imports %s: its results may depend on nothing but its arguments", p.path, i)
			}
		}
	}
}

// TestKernelsMeetAdaptation checks that only chain and its lockstep warmup combine kernels and adaptation.
func TestKernelsMeetAdaptation(t *testing.T) {
	for _, p := range packages(t) {
		both := slices.Contains(p.imports, module+"/pkg/kernels") && slices.Contains(p.imports, module+"/pkg/adapt")
		if both && p.path != "internal/sampler/chain" && p.path != "internal/sampler/lockstep" {
			t.Errorf("%s imports pkg/kernels and pkg/adapt, which meet in internal/sampler/chain and lockstep only", p.path)
		}
	}
}

// TestHiddenRandomness checks that pkg/rng is the only source of random numbers.
func TestHiddenRandomness(t *testing.T) {
	for _, p := range packages(t) {
		if withinAny(p.path, []string{"internal/engine/enginetest", "internal/dev/testmodels", "integration", "bench"}) {
			continue
		}
		for _, i := range p.imports {
			if within(i, "math/rand") {
				t.Errorf("%s imports %s", p.path, i)
			}
		}
	}
}
