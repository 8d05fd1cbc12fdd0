package manual

import (
	"flag"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/executable"
)

var update = flag.Bool("update", false, "write what commands print into the pages")

func TestMain(m *testing.M) {
	defer executable.Remove()
	m.Run()
}

// build returns the folder of the drey command.
func build(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("skipped: builds drey")
	}
	if runtime.GOOS == "windows" {
		t.Skip("skipped: the pages have commands of a Unix shell")
	}
	drey, err := executable.Drey()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(drey)
}

// TestPages: the commands of each page print what it shows, its Python and R code runs, and the commands and flags that it names exist.
func TestPages(t *testing.T) {
	bin := build(t)
	python, err := filepath.Abs(root + "/python") // drey_export is there
	if err != nil {
		t.Fatal(err)
	}
	help := helps(t, bin)
	for _, p := range slices.DeleteFunc(pages(t), page.generated) {
		t.Run(path.Base(p.path), func(t *testing.T) {
			t.Parallel()
			help.check(t, p)
			s := newShell(t, bin, python)
			if text := s.page(p); text != p.text {
				if err := os.WriteFile(filepath.Join(root, p.path), []byte(text), 0o644); err != nil {
					t.Error(err)
				}
			}
			for _, in := range interpreters {
				if p.has(in.language) {
					t.Run(in.language, func(t *testing.T) { s.program(t, p, in) })
				}
			}
		})
	}
}

// varying is what differs from one run to the next: a time, or a number in a time.
var varying = regexp.MustCompile(`[0-9][0-9.e+]* (s|ms|ESS/s)\b`)

// stageTimes is the line of a summary that only a slow run has.
var stageTimes = regexp.MustCompile(`(?ms)^Time: .*? s\.\n`)

// matches reports whether a page shows what a command printed.
func matches(shown, printed string) bool {
	printed = stageTimes.ReplaceAllString(printed, "")
	plain := func(s string) string { return "\n" + strings.Trim(varying.ReplaceAllString(s, "N $1"), "\n") + "\n" }
	pattern := regexp.QuoteMeta(plain(shown))
	pattern = strings.ReplaceAll(pattern, "\n…\n", "\n(?:.*\n)*") // lines
	pattern = strings.ReplaceAll(pattern, "…", ".*")              // a part of one
	return regexp.MustCompile("^" + pattern + "$").MatchString(plain(printed))
}

// TestMatches: a page that shows something else than what is printed is found out.
func TestMatches(t *testing.T) {
	for _, c := range []struct {
		shown, printed string
		want           bool
	}{
		{"", "", true},
		{"a\n", "a\n", true},
		{"a\n", "a\nb\n", false},
		{"a\n", "", false},
		{"a+\n", "aa\n", false},
		{"done in 0.18 s\n", "done in 12 s\n", true},
		{"done in 0.18 s\n", "done in vain\n", false},
		{"a\nb\n", "a\nTime: map 8.5 s,\nsampling 3.0 s.\nb\n", true},
		{"a\n…\n", "a\n", true},
		{"a\n…\n", "a\nb\nc\n", true},
		{"a\n…\nd\n", "a\nb\nc\n", false},
		{"a\n…\nd\n", "a\nb\nd\n", true},
		{"runs/…-1\n", "runs/x-20260101-1\n", true},
		{"runs/…-1\n", "runs/x-\n-1\n", false},
	} {
		if got := matches(c.shown, c.printed); got != c.want {
			t.Errorf("a page shows %q, the command prints %q: %t, want %t", c.shown, c.printed, got, c.want)
		}
	}
}
