package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/dev/outcome"
)

// event is a line of go test -json (go doc test2json).
type event struct {
	Action  string
	Package string
	Test    string
	Output  string
}

// report prints the events of a run of go test.
type report struct {
	w       io.Writer
	verbose bool                // also print the output of tests that pass
	output  map[string][]string // of the tests of a package, until they end
	tests   []outcome.Test      // those that ended
	broken  int                 // packages that failed
	ran     map[string]bool     // the tests that started
}

// read prints the events from r until EOF. A line that is not an event is printed unchanged.
func (p *report) read(r io.Reader) error {
	if p.ran == nil {
		p.output, p.ran = map[string][]string{}, map[string]bool{}
	}
	lines := bufio.NewReader(r)
	for {
		line, err := lines.ReadString('\n')
		var e event
		if json.Unmarshal([]byte(line), &e) == nil && e.Action != "" {
			p.event(&e)
		} else {
			fmt.Fprint(p.w, line)
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (p *report) event(e *event) {
	key := e.Package + " " + e.Test
	switch e.Action {
	case "run":
		p.ran[e.Test] = true
	case "output":
		if e.Test == "" && marksEnd(e) {
			p.closing(e)
		} else {
			p.output[key] = append(p.output[key], e.Output)
		}
	case "build-output":
		fmt.Fprint(p.w, e.Output)
	case "pass", "skip", "fail":
		p.end(e, key)
	}
}

// end records the outcome of a test or package, and prints its output if that is of interest.
func (p *report) end(e *event, key string) {
	t := outcome.Test{Name: key, Result: outcome.Result(e.Action)}
	switch t.Result {
	case outcome.Skip:
		t.Reason = reason(p.output[key])
	case outcome.Fail:
		t.Reason = lastMessage(p.output[key])
	}
	if e.Test != "" {
		p.tests = append(p.tests, t)
	} else if t.Result == outcome.Fail {
		p.broken++
	}
	if t.Result == outcome.Fail || t.Result == outcome.Pass && p.verbose {
		p.flush(key)
	}
	delete(p.output, key)
}

// closing prints go test's summary line for a package, preceded by the package's own output if it failed.
func (p *report) closing(e *event) {
	if strings.HasPrefix(e.Output, "FAIL") {
		for _, key := range slices.Sorted(maps.Keys(p.output)) { // of tests that a panic or a time limit cut off
			if strings.HasPrefix(key, e.Package+" ") {
				p.flush(key)
			}
		}
	}
	if e.Output != "PASS\n" && e.Output != "FAIL\n" {
		fmt.Fprint(p.w, e.Output)
	}
}

func (p *report) flush(key string) {
	for _, line := range p.output[key] {
		if !strings.HasPrefix(line, "=== ") {
			fmt.Fprint(p.w, line)
		}
	}
	delete(p.output, key)
}

// close prints the skipped tests and the count of each outcome.
func (p *report) close() {
	count := map[outcome.Result]int{}
	for _, t := range p.tests {
		count[t.Result]++
		if t.Result == outcome.Skip {
			fmt.Fprintf(p.w, "SKIP %s: %s\n", t.Name, t.Reason)
		}
	}
	fmt.Fprintf(p.w, "%d tests passed, %d failed, %d skipped; %d packages failed\n",
		count[outcome.Pass], count[outcome.Fail], count[outcome.Skip], p.broken)
}

// marksEnd reports whether a package's output is one of go test's own last lines.
func marksEnd(e *event) bool {
	for _, prefix := range []string{"ok  \t", "FAIL", "PASS\n", "?   \t", "\t" + e.Package + "\t", "coverage: "} {
		if strings.HasPrefix(e.Output, prefix) {
			return true
		}
	}
	return false
}

// reason returns the message of a skipped test.
func reason(output []string) string {
	for _, line := range output {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "=== ") || strings.HasPrefix(line, "--- ") {
			continue
		}
		if _, said, ok := strings.Cut(line, ".go:"); ok { // FILE.go:LINE: what it said
			if _, said, ok = strings.Cut(said, ": "); ok {
				return said
			}
		}
		return line
	}
	return "no reason given"
}

// lastMessage returns the beginning of the last message of a test, on one line. It is empty if only a subtest has failed.
func lastMessage(output []string) string {
	var message string
	for _, line := range output {
		if beginsMessage.MatchString(line) {
			message = line
		} else if message != "" && !strings.HasPrefix(strings.TrimSpace(line), "--- ") {
			message += line
		}
	}
	return fmt.Sprintf("%.500s", strings.Join(strings.Fields(message), " "))
}

var beginsMessage = regexp.MustCompile(`^\s*\w+\.go:\d+: `)
