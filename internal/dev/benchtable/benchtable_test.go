package benchtable

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const page = `# Title

<!-- table: a -->

| x | y |
|---|---|
| 1 | 2 |

Old caption.

<!-- end of table -->

Between.

<!-- table: b -->

| z |

<!-- end of table -->
`

// docsWith returns a folder that has the page, and a function that reads it again.
func docsWith(t *testing.T, text string) (string, func() string) {
	path := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(path), func() string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
}

func TestRecordReplacesOnlyThePrintedTable(t *testing.T) {
	docs, read := docsWith(t, page)
	output := "progress\n" + Mark("a", Header("x", "y")+Row("$1", "4")) + "more\n"
	want := strings.NewReplacer("| 1 | 2 |", "| $1 | 4 |", "Old caption.", "New caption.").Replace(page)
	for range 2 {
		names, err := Record(docs, output, "New caption.")
		if got := read(); err != nil || got != want || !slices.Equal(names, []string{"a"}) {
			t.Fatalf("recorded %v, %v; the page is\n%s", names, err, got)
		}
	}
}

func TestRecordChangesNothingOnError(t *testing.T) {
	for _, c := range []struct{ page, output, want string }{
		{page, "| x |\n", "no marked table"},
		{page, "<!-- table: a -->\n| interrupted |\n", "no marked table"},
		{page, Mark("a", "new") + Mark("c", "new"), "table c is marked 0 times"},
		{page + page, Mark("a", "new"), "table a is marked 2 times"},
	} {
		docs, read := docsWith(t, c.page)
		if _, err := Record(docs, c.output, ""); err == nil || !strings.Contains(err.Error(), c.want) || read() != c.page {
			t.Errorf("%q: %v, want %q and the page unchanged", c.output, err, c.want)
		}
	}
}

func TestCheckComparesColumns(t *testing.T) {
	docs, _ := docsWith(t, page)
	if err := Check(docs, Mark("a", "A sentence.\n\n"+Header("x", "y")+Row("5", "6"))); err != nil {
		t.Error(err)
	}
	if Check(docs, Mark("a", Header("x", "w"))) == nil {
		t.Error("other columns pass")
	}
}
