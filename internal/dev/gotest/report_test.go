package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/outcome"
)

// TestReport reads what go test -json wrote about five packages: one that does not build, one whose test fails, one
// without tests, one that passes with skipped tests, and one that a time limit cut off.
func TestReport(t *testing.T) {
	events, err := os.Open("testdata/events.json")
	if err != nil {
		t.Fatal(err)
	}
	defer events.Close()
	want, err := os.ReadFile("testdata/printed.txt")
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	r := report{w: &b}
	if err := r.read(events); err != nil {
		t.Fatal(err)
	}
	r.close()
	if b.String() != string(want) {
		t.Errorf("printed\n%s\nwant\n%s", b.String(), want)
	}
	path := filepath.Join(t.TempDir(), "outcomes")
	for range 2 { // a step may run go test several times
		if err := outcome.Append(path, r.tests); err != nil {
			t.Fatal(err)
		}
	}
	skip := outcome.Test{Name: "example.org/m/good TestSkip", Result: outcome.Skip, Reason: "skipped: no qemu-aarch64"}
	if got, err := outcome.Read(path); err != nil || len(got) != 14 || !slices.Contains(got, skip) {
		t.Errorf("recorded %v, %v; want the 7 tests twice, with %v", got, err, skip)
	}
}

func TestLastMessage(t *testing.T) {
	output := []string{"=== RUN   TestA\n", "    a_test.go:3: a log\n", "    a_test.go:9: got\n", "        2\n", "--- FAIL: TestA (0.00s)\n"}
	if got := lastMessage(output); got != "a_test.go:9: got 2" {
		t.Errorf("got %q", got)
	}
}
