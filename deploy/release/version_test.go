package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/version/build"
)

const root = "../.."

func write(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// readCopies returns the files that hold the version number.
func readCopies(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, c := range copies {
		text, err := os.ReadFile(filepath.Join(dir, c.path))
		if err != nil {
			t.Fatal(err)
		}
		files[c.path] = string(text)
	}
	return files
}

func TestOneVersionNumber(t *testing.T) {
	if err := checkCopies(root, build.Number); err != nil {
		t.Error(err)
	}
}

func TestSetVersion(t *testing.T) {
	dir, before := t.TempDir(), readCopies(t, root)
	write(t, dir, before)
	for _, bad := range []string{"", "v1.2.3", "1.2", "1.02.3", "1.2.3-rc1"} {
		if err := setVersion(dir, bad); !strings.Contains(fmt.Sprint(err), "MAJOR.MINOR.PATCH") {
			t.Errorf("%q: %v", bad, err)
		}
	}
	if err := setVersion(dir, "98.76.54"); err != nil {
		t.Fatal(err)
	}
	for path, text := range readCopies(t, dir) {
		if text == before[path] || strings.ReplaceAll(text, "98.76.54", build.Number) != before[path] {
			t.Errorf("%s became\n%s", path, text)
		}
	}
	if err := checkCopies(dir, build.Number); !strings.Contains(fmt.Sprint(err), "make set-version") {
		t.Errorf("files with another number: %v", err)
	}
}

// TestVersionOfCheckout follows a repository through a release: no two states have the same version, and only the
// tagged one may be released.
func TestVersionOfCheckout(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("skipped: no git")
	}
	const tag = "v" + build.Number
	dir := t.TempDir()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_COMMITTER_DATE", "2026-01-02T04:04:05+01:00")
	git := func(args ...string) string {
		out, err := output(dir, nil, "git", append([]string{"-c", "user.name=test", "-c", "user.email=test@example.org"}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	expect := func(in, want, refusal string) {
		t.Helper()
		if got, err := version(in); got != want || err != nil {
			t.Errorf("version %s (%v), want %s", got, err, want)
		}
		if err := checkTag(dir, tag); !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("releasing %s: %v, want %s", want, err, refusal)
		}
	}
	dev := func() string { return tag + "-dev.20260102030405.g" + git("rev-parse", "HEAD")[:8] }
	write(t, dir, readCopies(t, root))
	git("init")
	expect(dir, tag+"-dev", "git log")
	git("add", ".")
	git("commit", "-m", "first")
	git("tag", "v99.0.0")
	expect(dir, dev(), "not at the tag")
	expect(filepath.Join(dir, "r"), tag+"-dev", "not at the tag") // a source tree inside another repository
	if err := checkTag(dir, "v99.0.0"); !strings.Contains(fmt.Sprint(err), "the version number is "+build.Number) {
		t.Errorf("releasing another tag: %v", err)
	}
	git("tag", "-a", "-m", "release", tag)
	expect(dir, tag, "<nil>")
	write(t, dir, map[string]string{"CITATION.cff": "version: 0.0.1\n"})
	expect(dir, dev()+".dirty", "differs from the tag")
	git("commit", "-a", "-m", "second")
	expect(dir, dev(), "not at the tag")
	git("tag", "-f", tag)
	expect(dir, tag, "CITATION.cff is not "+build.Number)
}
