package lint

import (
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/arm64build"
)

// mayFuse lists the packages, with their subpackages, that determine neither draws nor warnings.
var mayFuse = []string{
	// Tests and tools, and the examples, whose simulated data depend on math.Log anyway.
	"bench", "deploy", "examples", "integration", "internal/dev/testmodels", "internal/engine/enginetest",
	// The geometry of plots.
	"internal/view/canvas", "internal/view/modelgraph", "internal/view/plot",
	// These only start servers or move bytes, and their dependencies take minutes to compile.
	"cmd", "internal/daemon", "internal/cluster/coordinator/replica", "internal/cluster/metrics", "internal/provision/publish",
	"internal/format/objectstore/cloud", "pkg/records", "pkg/transport/nats",
}

// TestNoFusedOperations checks that no product is fused with a sum on arm64, where x*y + z would be rounded once instead of
// twice. Go also fuses across assignments and inlined calls, so only the compiler can tell.
func TestNoFusedOperations(t *testing.T) {
	if !*cross {
		t.Skip("skipped: make lint runs it, since it compiles drey for arm64")
	}
	const planted = "/internal/dev/lint/testdata/fused/planted"
	var lines []string
	for _, position := range fusedIn(t, "."+planted)[module+planted] {
		lines = append(lines, strings.Split(position, ":")[1])
	}
	if want := []string{"4", "6", "8"}; !slices.Equal(lines, want) {
		t.Fatalf("the compiler reports fused operations in lines %v of testdata/fused/planted, want %v: adapt package arm64build to it", lines, want)
	}

	files(t) // invalidates go test's cached result when the source changes
	var checked []string
	for _, path := range goList(t, "-f", "{{if .GoFiles}}{{.ImportPath}}{{end}}", "./...") {
		if !withinAny(local(path), mayFuse) {
			checked = append(checked, path)
		}
	}
	for path, positions := range fusedIn(t, checked...) {
		if withinAny(local(path), mayFuse) { // imported by a checked package
			continue
		}
		for _, position := range positions {
			t.Errorf("%s: arm64 fuses this sum with a product: round the product first, as in float64(x*y) + z or float64(x/2) + z", position)
		}
	}
}

// fusedIn compiles packages without linking them, and returns the fused operations in them and in those of ours that they import.
func fusedIn(t *testing.T, packages ...string) map[string][]string {
	t.Helper()
	cmd := arm64build.Command("build", packages...)
	cmd.Dir = root
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return arm64build.Fused(out)
}
