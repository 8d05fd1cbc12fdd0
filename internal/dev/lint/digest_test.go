package lint

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// insideDigest lists the packages whose sources the version's digest has, with those of all that they import.
var insideDigest = []string{
	"internal/run/local", "internal/execute/engines/probe", "pkg/network",
	"internal/frontend/dreyfile", "internal/frontend/formula", "internal/frontend/stan",
	// Unlike the rest of its folder, this decides the order of sums.
	"internal/format/shards",
}

// outsideDigest lists the packages, with their subpackages, that a run imports and the version's digest may omit.
var outsideDigest = []string{
	// An engine has its own version, such as wasm.Generator.
	"internal/engine",
	// These read the data, of which a run records its own digests, or write text.
	"internal/format", "internal/text", "internal/frontend/stan/convert", "internal/frontend/stan/pedantic",
	// These schedule chains, and carry or store their draws.
	"internal/cluster", "internal/system/desktop", "internal/system/dirlock", "internal/format/fields", "internal/store", "pkg/transport",
	// These read finished draws.
	"internal/analysis", "internal/posterior/audit/tails",
	// These compute no numbers of a run.
	"internal/system/cachedir", "internal/system/concurrent", "internal/system/freemem", "internal/system/memo",
	"internal/system/pythonenv", "internal/version",
}

// goList returns the words that go list prints in the module's root.
func goList(t *testing.T, args ...string) []string {
	t.Helper()
	cmd := exec.Command("go", append([]string{"list"}, args...)...)
	cmd.Dir = root
	var problems strings.Builder
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list %v: %v\n%s", args, err, &problems)
	}
	return strings.Fields(string(out))
}

// importedBy returns the folders of some packages and of all ours that they import, even if an embed pattern is stale.
func importedBy(t *testing.T, packages ...string) []string {
	t.Helper()
	var folders []string
	for _, imported := range goList(t, append([]string{"-e", "-deps"}, packages...)...) {
		if folder := local(imported); folder != "" {
			folders = append(folders, folder)
		}
	}
	return folders
}

// sourcesIn returns the set of Go and assembly files in some folders, for all platforms and without tests.
func sourcesIn(t *testing.T, folders []string) map[string]bool {
	sources := map[string]bool{}
	for _, f := range files(t) {
		isSource := (f.isGo() && !f.isTest()) || path.Ext(f.path) == ".s"
		if isSource && slices.Contains(folders, f.folder()) {
			sources[f.path] = true
		}
	}
	return sources
}

// digestFiles returns the set of files that belong in the version's digest, by their paths from the root.
func digestFiles(t *testing.T) map[string]bool {
	var packages []string
	for _, folder := range insideDigest {
		packages = append(packages, "./"+folder)
	}
	folders := slices.DeleteFunc(importedBy(t, packages...), func(folder string) bool { return withinAny(folder, outsideDigest) })
	return sourcesIn(t, append(folders, insideDigest...))
}

// TestDigestIsComplete checks that the version's digest has the sources of all that a run imports, and no test. Two builds
// that differed only in a missing file would pass for one version, though they give other draws.
func TestDigestIsComplete(t *testing.T) {
	for _, folder := range slices.Concat(insideDigest, outsideDigest) {
		if _, err := os.Stat(filepath.Join(root, folder)); err != nil {
			t.Errorf("a list in digest_test.go is out of date: %v", err)
		}
	}
	embedded := map[string]bool{}
	for _, name := range goList(t, "-f", `{{join .EmbedFiles " "}}`, "./pkg") {
		embedded[path.Join("pkg", name)] = true
	}
	// This tag leaves out the root's other embedded files.
	for _, name := range goList(t, "-tags", "dreytrace", "-f", `{{join .EmbedFiles " "}}`, ".") {
		embedded[name] = true
	}
	needed := digestFiles(t)
	for _, f := range files(t) {
		if embedded[f.path] != needed[f.path] {
			t.Errorf("%s is in the digest: %t, want %t: see TestEmbedPatterns", f.path, embedded[f.path], needed[f.path])
		}
	}
}

// TestProgramsHaveDigest checks that each program that can ask for drey's version imports the root package, which supplies
// the digest. Without it, a worker would differ from the command that was built with it.
func TestProgramsHaveDigest(t *testing.T) {
	files(t) // invalidates go test's cached result when the source changes
	for _, program := range goList(t, "-f", `{{if eq .Name "main"}}{{.ImportPath}},{{join .Deps ","}}{{end}}`, "./...") {
		name, rest, _ := strings.Cut(program, ",")
		imported := strings.Split(rest, ",")
		needsOnlyNumber := local(name) == "deploy/release"
		if slices.Contains(imported, module+"/internal/version/build") && !slices.Contains(imported, module) && !needsOnlyNumber {
			t.Errorf("%s has no digest: import _ %q", local(name), module)
		}
	}
}
