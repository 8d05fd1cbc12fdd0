package manual

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// This file checks the architecture decision records (ADRs), and generates the table of their index.

const (
	adrFolder = "docs/adr"
	adrIndex  = adrFolder + "/README.md"
	// adrTable begins the generated part of the index, which extends to its end.
	adrTable = "| ADR | decision | status |\n|---|---|---|\n"
)

// adrHeader captures an ADR's number, its title and the paragraph of its status.
var adrHeader = regexp.MustCompile(`\A# (\d{4}) (.+)\n\nStatus: ((?:accepted|superseded by )(?:.+\n)+)`)

// adr is a decision record. Its status is "accepted", or begins with "amended by" or "superseded by".
type adr struct{ file, number, title, status string }

// adrs returns the decision records among the pages, in the order of their numbers.
func adrs(t *testing.T, all []page) []adr {
	t.Helper()
	var out []adr
	for _, p := range all {
		if path.Dir(p.path) != adrFolder || p.path == adrIndex {
			continue
		}
		file, m := path.Base(p.path), adrHeader.FindStringSubmatch(p.text)
		if m == nil || !strings.HasPrefix(file, m[1]+"-") {
			t.Errorf(`%s must begin with "# NUMBER Title" and a paragraph "Status: accepted, DATE." or "Status: superseded by …"`, p.path)
			continue
		}
		if len(out) > 0 && out[len(out)-1].number == m[1] {
			t.Errorf("%s has the number of %s", p.path, out[len(out)-1].file)
		}
		status, line := "accepted", strings.Join(strings.Fields(m[3]), " ")
		if strings.HasPrefix(line, "superseded") {
			status = strings.TrimSuffix(line, ".")
		} else if _, later, ok := strings.Cut(line, "Amended by "); ok {
			status = "amended by " + strings.TrimSuffix(later, ".")
		}
		out = append(out, adr{file, m[1], m[2], status})
	}
	if len(out) == 0 {
		t.Fatalf("no ADRs in %s", adrFolder)
	}
	return out
}

// TestADRIndex checks that the index lists every ADR with its title and status.
func TestADRIndex(t *testing.T) {
	table := adrTable
	for _, a := range adrs(t, pages(t)) {
		table += fmt.Sprintf("| [%s](%s) | %s | %s |\n", a.number, a.file, a.title, a.status)
	}
	name := filepath.Join(root, adrIndex)
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	introduction, _, _ := strings.Cut(string(text), adrTable)
	switch want := introduction + table; {
	case string(text) == want:
	case *update:
		if err := os.WriteFile(name, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s is out of date: run go test ./integration/manual -run TestADRIndex -update", adrIndex)
	}
}

// TestSupersededADRs checks that only other ADRs and their index link to a superseded ADR.
func TestSupersededADRs(t *testing.T) {
	all := pages(t)
	for _, a := range adrs(t, all) {
		if !strings.HasPrefix(a.status, "superseded") {
			continue
		}
		for _, p := range all {
			if path.Dir(p.path) != adrFolder && strings.Contains(p.text, a.file) {
				t.Errorf("%s links to ADR %s, which is %s", p.path, a.number, a.status)
			}
		}
	}
}
