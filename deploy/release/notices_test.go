package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var linux, windows = platform{"linux", "amd64"}, platform{"windows", "amd64"}

// sections returns the notices of the module in dir, by component.
func sections(t *testing.T, dir string, target platform) map[string]string {
	t.Helper()
	text, err := notices(dir, target)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]string{}
	for _, section := range strings.Split(text, "\n"+strings.Repeat("=", 80)+"\n")[1:] {
		out[strings.Fields(section)[0]] = section
	}
	return out
}

// TestNoticesOfDrey checks one example of each kind of notice. It also fails when a new dependency has no recognised licence.
func TestNoticesOfDrey(t *testing.T) {
	got := sections(t, root, linux)
	for name, wants := range map[string][]string{
		"Go's":                                   {"The Go Authors", "src/vendor/golang.org/x/net/LICENSE"},
		"github.com/drey-sampler/drey":           {"Leon Sorokin", "Data set examples/eight-schools/schools.json: Rubin (1981)", "--- examples/LICENSE-posteriordb"},
		"github.com/hashicorp/raft":              {"Source Code Form is available", "https://proxy.golang.org/github.com/hashicorp/raft/@v/v1."},
		"github.com/aws/aws-sdk-go-v2":           {"--- NOTICE.txt", "Amazon.com"},
		"github.com/klauspost/compress":          {"--- zstd/internal/xxhash/LICENSE.txt", "The same text as LICENSE.txt of github.com/cespare/xxhash/v2"},
		"golang.org/x/image":                     {"Copyright (c) 2016 Bigelow & Holmes"},
		"golang.org/x/crypto/x509roots/fallback": {"Mozilla's NSS"},
		"gonum.org/v1/gonum":                     {"THIRD_PARTY_LICENSES/Cephes-LICENSE"},
	} {
		for _, want := range wants {
			if !strings.Contains(got[name], want) {
				t.Errorf("the section of %s lacks %q", name, want)
			}
		}
	}
	const windowsOnly = "github.com/inconshreveable/mousetrap"
	if got[windowsOnly] != "" || sections(t, root, windows)[windowsOnly] == "" {
		t.Errorf("%s must be in the notices for Windows only", windowsOnly)
	}
	if got["k8s.io/api"] != "" || strings.Contains(got["github.com/klauspost/compress"], "--- gzhttp/") {
		t.Error("the notices cover code that is not linked")
	}
	for _, name := range []string{embeddedStamp, embeddedNotices} {
		if info, err := os.Stat(filepath.Join(root, name)); err != nil || info.Size() > 0 {
			t.Errorf("%s must be an empty file in the repository (%v)", name, err)
		}
	}
}

// TestUnrecognisedLicence: there are no notices unless the terms of all linked code and data are known. The library has the
// name of the module whose licence stands in for Go's own where GOROOT has none.
func TestUnrecognisedLicence(t *testing.T) {
	const known, unknown = "Apache License\nVersion 2.0, January 2004", "GNU GENERAL PUBLIC LICENSE\nVersion 3"
	for _, c := range []struct {
		files map[string]string
		want  string
	}{
		{map[string]string{"lib/LICENSE": known, "lib/unlinked/LICENSE": unknown}, "<nil>"},
		{nil, "golang.org/x/sys has no licence file"},
		{map[string]string{"lib/NOTICE": known, "lib/linked/LICENSE": known}, "golang.org/x/sys has no licence file"},
		{map[string]string{"lib/LICENSE": ""}, "golang.org/x/sys: LICENSE is not a recognised licence"},
		{map[string]string{"lib/LICENSE": known, "lib/COPYING": unknown}, "golang.org/x/sys: COPYING is not a recognised licence"},
		{map[string]string{"lib/LICENSE": known, "lib/linked/license.md": unknown}, "linked/license.md is not a recognised licence"},
		{map[string]string{"lib/LICENSE": known, "examples/a/a.json": "{}"}, "examples/a/a.json does not say where it comes from"},
	} {
		files := map[string]string{
			"go.mod":            "module example.org/drey\ngo 1.26\nrequire golang.org/x/sys v1.0.0\nreplace golang.org/x/sys => ./lib\n",
			"LICENSE":           known,
			"cmd/drey/main.go":  "package main\nimport _ \"golang.org/x/sys/linked\"\nimport _ \"example.org/drey/examples/a\"\n",
			"examples/a/a.go":   "package a\nimport _ \"embed\"\n//go:embed a.json\nvar data string\n",
			"examples/a/a.json": `{"_source": "simulated"}`,
			"lib/go.mod":        "module golang.org/x/sys\n",
			"lib/linked/a.go":   "package linked\n",
		}
		maps.Copy(files, c.files)
		dir := t.TempDir()
		write(t, dir, files)
		if _, err := notices(dir, linux); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v: %v, want %s", c.files, err, c.want)
		}
	}
}

// TestGoWithoutLicenceFile: Homebrew's Go has no LICENSE in GOROOT, and must still be able to build a wheel.
func TestGoWithoutLicenceFile(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, map[string]string{"LICENSE": "The Go Authors"})
	std := &component{listedModule: listedModule{Path: standardLibrary}, dir: t.TempDir()}
	texts, err := std.texts([]*component{std, {listedModule: listedModule{Path: "golang.org/x/sys"}, dir: dir}})
	if err != nil || texts["LICENSE"] != "The Go Authors" {
		t.Errorf("%v, %v", texts, err)
	}
}
