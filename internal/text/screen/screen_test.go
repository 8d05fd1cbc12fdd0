package screen_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/text/screen"
)

func TestNames(t *testing.T) {
	for _, c := range []struct {
		names string
		want  string
	}{
		{"mu|tau|theta[0]", "mu|tau|theta[0]"},
		{"a[Lower Austria]|a[Upper Austria]", "a[Lower Aust…|a[Upper Aust…"},
		{"a[Lower Austria,2019]|a[Lower Austria,2020]", "a[Lo…ia,2019]|a[Lo…ia,2020]"},
		{"a[University of Graz, Faculty of Law]|a[University of Linz, Faculty of Law]", "a[Un…f Graz,…|a[Un…f Linz,…"},
		{"a[東京都千代田区]|a[東京都中央区日本橋]", "a[東京都千代…|a[東京都中央…"},
		{"a[x\x1b[31m\n]", `a[x\x1b[31m\n]`},
	} {
		columns := 13
		if strings.Contains(c.want, `\`) {
			columns = 20
		}
		got := screen.Names(strings.Split(c.names, "|"), columns)
		if strings.Join(got, "|") != c.want {
			t.Errorf("%s: %q, want %q", c.names, got, c.want)
		}
	}
}

// TestNamesStayApart checks that names with long common prefixes and suffixes stay distinct at any width.
func TestNamesStayApart(t *testing.T) {
	var names []string
	for _, begin := range []string{"effect", "effect[a long name that", "effect[東京"} {
		for i := range 40 {
			names = append(names, fmt.Sprintf("%s%s%d%s]", begin, strings.Repeat("-", i%7*5), i, strings.Repeat(" the same end", i%3)))
		}
	}
	for columns := range 60 {
		got := screen.Names(names, columns)
		for i, name := range got {
			if screen.Width(name) > max(columns, 8) {
				t.Fatalf("%q has more than %d columns", name, columns)
			}
			if k := slices.Index(got, name); k != i {
				t.Fatalf("%d columns: %q and %q are both %q", columns, names[k], names[i], name)
			}
		}
	}
}

func TestHang(t *testing.T) {
	text := "a short line\n  a line that is longer than that\n"
	if got, want := screen.Hang(text, 18), "a short line\n  a line that\n      is longer\n      than that\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestWrap(t *testing.T) {
	got := screen.Wrap("one two  three an-unbreakable-word\nfour", 9)
	if want := []string{"one two", "three", "an-unbreakable-word", "four"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
