package gmrf

import (
	"slices"
	"strings"
	"testing"
)

// Each file has a path of three areas and an island.
var graphFiles = map[string][]string{
	"from,to\n1,2\n2,3\n4,\n": {
		"1,2\n3,2\n4\n",
		"\ufeffi;j\r\n1;2\r\n2;1\r\n\r\n2;3\r\n3;2\r\n4;\r\n;\r\n",
		"# a comment\n1 2\n2  3\n4\n",
		",area,next to\n0,1,2.0\n1,2,3.0\n2,4,\n",
		"\"\",\"from\",\"to\"\n\"1\",1,2\n\"2\",2,3\n\"3\",4,NA\n",
		"\"from\" \"to\"\n\"1\" 1 2\n\"2\" 2 3\n\"3\" 4 NA\n",
		"Neighbours in 2020\nfocal\tneighbor\tweight\n1\t2\t1.0\n2\t3\t1.0\n4\t4\t0.0\n",
		"0,1,0,0\n1,0,1,0\n0,1,0,0\n0,0,0,0\n",
		"0.0e+00 1.0e+00 0 0\n1 0 1 0\n0 1 0 0\n0 0 0 0",
		"\"\",\"V1\",\"V2\",\"V3\",\"V4\"\n\"1\",0,1,0,0\n\"2\",1,0,1,0\n\"3\",0,1,0,0\n\"4\",0,0,0,0\n",
		"Districts,,,,,\n,area,1,2,3,4\n,1,0,1,0,0\n,2,1,0,1,0\n,3,0,1,0,0\n,4,0,0,0,0\n",
		"from,,to\n1,,2\n2,,3\n4,,NaN\n",
		"1,2,3,4\n0,1,0,0\n1,0,1,0\n0,1,0,0\n0,0,0,0\n",
		"1,0,1,0,0\n2,1,0,1,0\n3,0,1,0,0\n4,0,0,0,0\n",
		"4\n1 1 2\n2 2 1 3\n3 1 2\n4 0\n",
		"0 4 counties FIPS\r\n1 1\r\n2\r\n2 2\r\n1 3\r\n4 0\r\n\r\n3 1\r\n2\r\n",
	},
	"from,to\nNA,b c\nb c,\"d, e\"\né,\n": {
		"county,borders\nNA,b c\n\"d, e\",b c\né\n",
		"NA;b c\nb c;d, e\n\xe9;\n",
		"name;NA;b c;d, e;é\nb c;TRUE;FALSE;TRUE;FALSE\nNA;0;1;0;0\nd, e;0;1;0;0\né;0;0;0;0\n",
		"\"NA\" \"b.c\" \"d..e\" \"é\"\n\"NA\" 0 1 0 0\n\"b c\" 1 0 1 0\n\"d, e\" 0 1 0 0\n\"é\" 0 0 0 0\n",
		",NA,b c,\"d, e\",é\n0,0,1,0,0\n1,1,0,1,0\n2,0,1,0,0\n3,0,0,0,0\n",
	},
	"from,to\n1,2\n":         {"0,1\n1,0\n", "1,2", "2\n1 1 2\n2 1 1\n", "1,2\n2,1\n"},
	"from,to\na,b\n":         {"a,b\n0,1\n1,0\n", ",a,b\na,0,1\nb,1,0\n", "a,b\nb,a\n"},
	"from,to\n0,1\n1,2\n":    {"0,1\n1,2\n", "0,1,1\n1,2,1\n"},
	"from,to\n01001,01003\n": {"0 2 layer GEOID\n01001 1\n01003\n01003 1\n01001\n"},
}

func TestParseGraph(t *testing.T) {
	for want, files := range graphFiles {
		for _, text := range append(files, want) {
			if g, err := ParseGraph(text); err != nil || g.String() != want {
				t.Errorf("%q: got %q, %v; want %q", text, g, err, want)
			}
		}
	}
	if g := MustParseGraph(islands); !slices.Equal(g.Components(), []int{5, 1, 2}) || g.Edges() != 6 {
		t.Errorf("components %v and %d edges", g.Components(), g.Edges())
	}
}

// TestNamesWithLineBreaks: the lines within a name don't choose the separator, however many they are.
func TestNamesWithLineBreaks(t *testing.T) {
	for _, line := range []string{"b", "b;c", "b|c", "b\tc", "b,c", `b";c`, `"b";"c"`, "", "#", "from;to"} {
		for _, count := range []int{1, 3, 30} {
			name := "a\n" + strings.Repeat(line+"\n", count) + "z"
			g, err := NewGraph([][2]string{{name, "next"}}, "island of "+name)
			if err != nil {
				t.Fatal(err)
			}
			if again, err := ParseGraph(g.String()); err != nil || !slices.Equal(again.Areas(), g.Areas()) {
				t.Errorf("%q comes back as %q: %v", g, again, err)
			}
		}
	}
}

func TestParseGraphErrors(t *testing.T) {
	for text, want := range map[string]string{
		"\n \n":                          "the file is empty",
		"\v\n\u00a0\n":                   "the file is empty",
		"from,to\n":                      "no two areas are neighbours",
		"1\n1 0\n":                       "no two areas are neighbours",
		"from,to\na,b\nb,b\n":            `line 3: area "b" is its own neighbour`,
		"from,to\na,b\nb,a\nb,c\n":       `line 4: the graph is not symmetric: "b" has the neighbour "c"`,
		"from,to\n,b\n":                  "line 2: the first area of the pair is missing",
		"from,to\na,b,c\nb,d\n":          "line 2: the row has more cells than the header",
		"from,to,weight\na,b,0.5\n":      `line 2: the entry for "a" and "b" is "0.5"`,
		"0,1,0\n0,0,1\n0,1,0\n":          `line 1: the graph is not symmetric: "1" has the neighbour "2"`,
		"0,1,0\n1,1,1\n0,1,0\n":          `line 2: area "2" is its own neighbour`,
		"0,1,0\n0.5,0,0.5\n0,1,0\n":      `line 2: the entry for "2" and "1" is "0.5"`,
		"0,1,0,0,0,0\n1,0,1,0,0,0\n":     "2 rows and 6 columns is neither",
		",a,b,c\na,0,1,0\nb,1,0,1\n":     "3 rows and 4 columns is neither",
		",a,b\na,0,1\nc,1,0\n":           `line 3: row 2 of the matrix is named "c", but column 2 is "b"`,
		"3\n1 1 2\n2 1 1\n":              "line 1: the file announces 3 areas, but lists 2",
		"2\n1 1 2\n2 2 1 9\n":            `line 3: "2" has the neighbour "9", which is not among`,
		"2\n1 1 2\n2 0\n":                "line 2: the graph is not symmetric",
		"2\n1 1 2\n1 1 2\n":              `line 3: area "1" is listed twice`,
		"3\n1 1 2\n2 1 1 3\n3 1 2\n":     `line 3: area "2" does not have the 1 neighbours`,
		"2\n1 1 2\n2 99999999999999 1\n": `line 3: area "2" must be followed`,
	} {
		if _, err := ParseGraph(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", text, err, want)
		}
	}
}

// FuzzParseGraph checks that a graph's text, which runs store, reads as the same graph.
func FuzzParseGraph(f *testing.F) {
	for _, files := range graphFiles {
		f.Add(files[0])
	}
	f.Add("\v")
	f.Add("c\n\xc3,b\n\"\x7f\x80\nA, c\r\r\r\r\r\n\xa6")
	f.Fuzz(func(t *testing.T, text string) {
		g, err := ParseGraph(text)
		if err != nil {
			return
		}
		if again, err := ParseGraph(g.String()); err != nil || again.String() != g.String() {
			t.Errorf("%q reads as %q, and that as %q: %v", text, g, again, err)
		}
	})
}
