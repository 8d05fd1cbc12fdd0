package main

import (
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

// records returns a command that records the outcome of a test.
func records(name, result string) string {
	return fmt.Sprintf(`echo '{"name": %q, "result": %q, "reason": "no GPU"}' >>"$DREY_OUTCOMES"`, name, result)
}

func needShell(t *testing.T) {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("skipped: the steps are commands of a Unix shell")
	}
}

func TestVerdicts(t *testing.T) {
	needShell(t)
	for _, c := range []struct {
		name   string
		steps  []string
		err    string
		prints string // a regular expression
	}{
		{"no steps", nil, "no steps", `^$`},
		{"one step", []string{"printf hello"}, "", `hello\n(?s:.*)\nok +[\d.]+ +printf hello\n`},
		{"a failure stops nothing", []string{"exit 3", "true"}, "1 of 2 steps failed", `\nFAILED .* exit 3\nok .* true\n`},
		{"a shared step fails", []string{"true &", "false &"}, "1 of 2 steps failed", `\nok .* true\nFAILED .* false\n`},
		{"a skip is listed", []string{records("a", "skip")}, "", `\nskipped +[\d.]+ +0 +0 +1 (?s:.*)never run: a: no GPU\n$`},
		{"a later step runs it", []string{records("a", "skip"), records("a", "pass")}, "", `in total\n$`},
		{"an earlier step ran it", []string{records("a", "pass"), records("a", "skip")}, "", `in total\n$`},
		{"a failed test comes last", []string{records("a", "fail"), records("b", "skip")}, "", `never run: b: .*\nfailed: a no GPU\n$`},
		{"a script skips", []string{"echo skipped: no R >&2"}, "", `never run: .*: skipped: no R\n$`},
		{"damaged outcomes", []string{`echo x >"$DREY_OUTCOMES"`}, "1 of 1 steps failed", `\nFAILED`},
	} {
		t.Run(c.name, func(t *testing.T) {
			var out strings.Builder
			err := command(&out, c.steps)
			if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
				t.Errorf("error %v, want %q", err, c.err)
			}
			if !regexp.MustCompile(c.prints).MatchString(out.String()) {
				t.Errorf("printed\n%s\nwant a match of %s", out.String(), c.prints)
			}
		})
	}
}

// TestOverlap: the first two steps each wait for the other's file, so they pass only if they run together. The third
// starts only after both have ended.
func TestOverlap(t *testing.T) {
	needShell(t)
	t.Chdir(t.TempDir())
	meet := func(mine, other string) string {
		return fmt.Sprintf(`touch %[1]s; n=0; until [ -e %[2]s ] || [ $((n += 1)) -gt 600 ]; do sleep 0.1; done; `+
			`sleep 0.1; [ -e %[2]s ] && touch %[1]s.done &`, mine, other)
	}
	var out strings.Builder
	if err := command(&out, []string{meet("a", "b"), meet("b", "a"), "ls a.done b.done"}); err != nil {
		t.Errorf("%v\n%s", err, out.String())
	}
}
