package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/version/build"
)

// version returns the version of the module in dir. A source tree that git doesn't track keeps the stamp of the
// executable that unpacked it, if it has one.
func version(dir string) (string, error) {
	// A prefix means that dir lies in some other repository.
	if out, err := output(dir, nil, "git", "rev-parse", "--show-prefix", "HEAD"); err != nil || strings.Contains(out, "/") {
		return cmp.Or(build.Stamp, build.Commit{}.Version()), nil
	}
	c, err := headCommit(dir)
	return c.Version(), err
}

func headCommit(dir string) (c build.Commit, err error) {
	var out [3]string
	for i, args := range [][]string{
		{"log", "-1", "--no-show-signature", "--format=%H %ct"}, {"tag", "--points-at", "HEAD"}, {"status", "--porcelain"},
	} {
		if out[i], err = output(dir, nil, "git", args...); err != nil {
			return c, err
		}
	}
	var seconds int64
	if _, err := fmt.Sscan(out[0], &c.Hash, &seconds); err != nil {
		return c, fmt.Errorf("git log printed %q: %w", out[0], err)
	}
	c.Time, c.Tagged, c.Modified = time.Unix(seconds, 0), slices.Contains(strings.Fields(out[1]), "v"+build.Number), out[2] != ""
	return c, nil
}

// checkTag fails unless the checkout in dir is the unmodified commit of the tag, and all its files have that version.
func checkTag(dir, tag string) error {
	if tag != "v"+build.Number {
		return fmt.Errorf("the tag is %q, but the version number is %s: tag the commit v%[2]s, or run make set-version first", tag, build.Number)
	}
	c, err := headCommit(dir)
	switch {
	case err != nil:
		return err
	case !c.Tagged:
		return fmt.Errorf("the checkout is not at the tag %s: run git checkout %[1]s", tag)
	case c.Modified:
		return fmt.Errorf("the checkout differs from the tag %s: git status lists the changes", tag)
	}
	return checkCopies(dir, build.Number)
}

// copies lists the files that hold the version number. It is the second group of each pattern.
var copies = []struct{ path, pattern string }{
	{"internal/version/build/number.go", `(const Number = ")([^"]*)`},
	{"python/drey/_version.py", pythonVersion},
	{"python/drey_export/_version.py", pythonVersion},
	{"r/DESCRIPTION", `(?m)^(Version: )(\S*)`},
	{"CITATION.cff", `(?m)^(version: )(\S*)`},
	{"deploy/helm/Chart.yaml", `(?m)^(version: |appVersion: ")([^"\s]*)`},
	{"deploy/k8s/kustomization.yaml", `(newTag: ")([^"]*)`},
	{"deploy/k8s/coordinator.yaml", imageTag},
	{"deploy/k8s/worker.yaml", imageTag},
	{"deploy/k8s/examples/job.yaml", imageTag},
}

const (
	imageTag      = `(registry\.invalid/drey:)([^"\s]*)`
	pythonVersion = `(?m)^(__version__ = ")([\d.]*\d)`
)

// eachStaleCopy calls f with the path and the corrected text of every file whose version is not number.
func eachStaleCopy(dir, number string, f func(path string, text []byte) error) error {
	for _, c := range copies {
		path, pattern := filepath.Join(dir, c.path), regexp.MustCompile(c.pattern)
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if !pattern.Match(text) {
			return fmt.Errorf("%s has no version number: nothing matches %s", c.path, c.pattern)
		}
		if corrected := pattern.ReplaceAll(text, []byte("${1}"+number)); !slices.Equal(corrected, text) {
			if err := f(path, corrected); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkCopies(dir, number string) error {
	return eachStaleCopy(dir, number, func(path string, _ []byte) error {
		return fmt.Errorf("the version in %s is not %s: run make set-version VERSION=%[2]s", path, number)
	})
}

func setVersion(dir, number string) error {
	if !regexp.MustCompile(`^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$`).MatchString(number) {
		return fmt.Errorf("%q is not a version number: want MAJOR.MINOR.PATCH, such as %s", number, build.Number)
	}
	return eachStaleCopy(dir, number, func(path string, text []byte) error { return os.WriteFile(path, text, 0o644) })
}
