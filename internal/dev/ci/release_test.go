package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// fakeSteps write their letters to bin/ran. The Go package in the folder app imports lib, and its test imports helper.
const fakeSteps = `
# A comment.
[go]
printf a >>bin/ran
	app
[scripts]
printf s >>bin/ran; sh scripts/check.sh
	scripts
	data.txt
`

// fakeCI is a step without inputs, which any file can affect.
const fakeCI = "printf c >>bin/ran"

// fakeClone makes the working directory a new repository with a list of steps.
func fakeClone(t *testing.T, steps string) {
	t.Helper()
	needShell(t)
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"steps.txt":        steps,
		".gitignore":       "bin\n",
		"bin/ran":          "",
		"go.mod":           "module example.org/m\n\ngo 1.26\n",
		"app/app.go":       "package app\n\nimport _ \"example.org/m/lib\"\n",
		"app/app_test.go":  "package app\n\nimport _ \"example.org/m/helper\"\n",
		"helper/helper.go": "package helper\n",
		"lib/lib.go":       "package lib\n\nimport _ \"embed\"\n\n//go:embed table.txt\nvar table string\n",
		"lib/lib_plan9.go": "package lib\n",
		"lib/lib_test.go":  "package lib\n",
		"lib/table.txt":    "",
		"other/other.go":   "package other\n",
		"scripts/check.sh": "",
		"data.txt":         "",
	} {
		addTo(t, name, text)
	}
	git(t, "init", "-q")
	git(t, "add", ".")
	git(t, "commit", "-qm", "first")
}

func addTo(t *testing.T, name, text string) {
	t.Helper()
	old, _ := os.ReadFile(name)
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, append(old, text...), 0o644); err != nil {
		t.Fatal(err)
	}
}

func git(t *testing.T, args ...string) string {
	t.Helper()
	out, err := output("git", append([]string{"-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"}, args...)...)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(out)
}

// expect calls the release test, checks the steps that ran and a part of its error, and returns what it printed.
func expect(t *testing.T, ran, problem string, flags ...string) string {
	t.Helper()
	if err := os.WriteFile("bin/ran", nil, 0o644); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	err := command(&out, slices.Concat([]string{"-release", "steps.txt"}, flags, []string{fakeCI}))
	if (err == nil) != (problem == "") || (err != nil && !strings.Contains(err.Error(), problem)) {
		t.Errorf("error %v, want %q, after\n%s", err, problem, &out)
	}
	if got, _ := os.ReadFile("bin/ran"); string(got) != ran {
		t.Errorf("ran %q, want %q\n%s", got, ran, &out)
	}
	return out.String()
}

func TestOnlyAffectedStepsRun(t *testing.T) {
	fakeClone(t, fakeSteps)
	first := git(t, "rev-parse", "--short=8", "HEAD")
	expect(t, "cas", "")
	expect(t, "", "")

	addTo(t, "other/other.go", "\n")
	git(t, "commit", "-qam", "second")
	second := git(t, "rev-parse", "--short=8", "HEAD")
	table := regexp.MustCompile(`\nok .* ` + second + ` +\d{4}-.* printf c .*\nok .* ` + first + ` .* printf a `)
	if out := expect(t, "c", ""); !table.MatchString(out) {
		t.Errorf("printed\n%s\nwant a match of %s", out, table)
	}

	for _, change := range []struct{ file, ran string }{
		{"lib/lib_test.go", "c"},
		{"lib/lib_plan9.go", "ca"},
		{"lib/table.txt", "ca"},
		{"helper/helper.go", "ca"},
		{"app/testdata/new.txt", "ca"},
		{"data.txt", "cs"},
		{"go.mod", "cas"},
	} {
		t.Log("changing", change.file)
		addTo(t, change.file, "\n")
		expect(t, change.ran, "")
	}

	if err := os.Truncate(recordFile(fakeCI), 5); err != nil {
		t.Fatal(err)
	}
	expect(t, "c", "")
	git(t, "rm", "-qf", "data.txt")
	expect(t, "", "the input data.txt of the step")
}

func TestFailedStepRunsAgain(t *testing.T) {
	fakeClone(t, fakeSteps)
	addTo(t, "scripts/check.sh", "[ -e bin/repaired ]")
	expect(t, "cas", "1 of 3 steps failed")
	addTo(t, "bin/repaired", "")
	expect(t, "s", "")
}

func TestSkippedTestFailsRelease(t *testing.T) {
	fakeClone(t, fakeSteps)
	addTo(t, "scripts/check.sh", "[ -e bin/installed ] || echo skipped: no R")
	expect(t, "cas", "never run: 1;")
	expect(t, "", "", "-group", "scripts")
	addTo(t, "bin/installed", "")
	expect(t, "s", "")
}

func TestInputsChangeDuringStep(t *testing.T) {
	fakeClone(t, fakeSteps)
	addTo(t, "scripts/check.sh", "echo >>data.txt")
	expect(t, "s", "1 of 1 steps are stale", "-group", "scripts")
	git(t, "checkout", "data.txt") // the step's result is not that of these inputs either
	expect(t, "s", "1 of 1 steps are stale", "-group", "scripts")
}

func TestStalestFirst(t *testing.T) {
	fakeClone(t, fakeSteps)
	expect(t, "a", "", "-group", "go")
	expect(t, "c", "", "-group", "ci")
	addTo(t, "go.mod", "\n")
	expect(t, "sac", "", "-for", "1h")

	slow := loadRecord("printf a >>bin/ran")
	slow.Elapsed = 2 * time.Hour
	if err := slow.save(); err != nil {
		t.Fatal(err)
	}
	addTo(t, "go.mod", "\n")
	expect(t, "", "", "-for", "1ns")
	if out := expect(t, "sc", "", "-for", "1h"); !strings.Contains(out, "not complete: 1 of 3 steps are stale") {
		t.Errorf("printed\n%s\nwant the number of stale steps", out)
	}
	expect(t, "a", "")
}

func TestBadArguments(t *testing.T) {
	fakeClone(t, fakeSteps)
	expect(t, "", `no steps in the group "og": choose from ci, go, scripts`, "-group", "og")
	expect(t, "", "want a positive time", "-for", "-1h")
	for text, problem := range map[string]string{"true": "bad.txt:1: a line such as [name]", "[a]\ntrue\n[b]\n\tapp": "bad.txt:4: indented inputs"} {
		if err := os.WriteFile("bad.txt", []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		expect(t, "", problem, "-release", "bad.txt")
	}
}

// TestReleaseList checks that the inputs and targets of the real steps exist, and that the workflow has a job for each group.
func TestReleaseList(t *testing.T) {
	t.Chdir("../../..")
	steps, err := readSteps(".ci/release.txt")
	if err != nil {
		t.Fatal(err)
	}
	read := func(name string) string {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	makefile := read("Makefile")
	var groups []string
	for _, s := range steps {
		groups = append(groups, s.group)
		for _, input := range s.inputs {
			if _, err := os.Stat(input); err != nil {
				t.Errorf("an input of %q: %v", s.command, err)
			}
		}
		_, arguments, _ := strings.Cut(s.command, "make ")
		for _, target := range strings.Fields(arguments) {
			if !strings.Contains(target, "=") && !strings.Contains(makefile, "\n"+target+":") {
				t.Errorf("the Makefile has no target %s", target)
			}
		}
	}
	if jobs := "group: [" + strings.Join(slices.Compact(groups), ", ") + "]"; !strings.Contains(read(".github/workflows/release.yml"), jobs) {
		t.Errorf(".github/workflows/release.yml lacks the line %q", jobs)
	}
}
