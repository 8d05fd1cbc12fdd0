package delimited

import (
	"slices"
	"strings"
	"testing"
)

func TestReadSymmetric(t *testing.T) {
	for writer, c := range map[string][3]string{ // the text and the two names
		"write.csv":                      {"\"\",\"a b\",\"c\"\n\"a b\",2,0.5\n\"c\",0.5,1\n", "a b", "c"},
		"write.csv2":                     {"\"\";\"a\";\"b\"\r\n\"a\";2;0,5\r\n\"b\";0,5;1\r\n", "a", "b"},
		"write.csv, no row names":        {"\"7\",\"3\"\n2,0.5\n0.5,1\n", "7", "3"},
		"write.csv of a data frame":      {"\"\",\"X7\",\"a.b\"\n\"7\",2,0.5\n\"a b\",0.5,1\n", "7", "a b"},
		"write.table":                    {"\"1\" \"2\"\n\"1\" 2 0.5\n\"2\" 0.5 1\n", "1", "2"},
		"write.table, tabs":              {"a\tb\na\t2\t5e-01\nb\t5e-01\t1\n", "a", "b"},
		"write.table, no header":         {"a 2 0.5\nb 0.5 1\n", "a", "b"},
		"to_csv":                         {",0,1\n0,2.0,0.5\n1,0.5,1.0\n", "0", "1"},
		"to_csv, named index":            {"id,7,3\n7,2.0,0.5\n3,0.5,1.0\n", "7", "3"},
		"to_csv, default index":          {",a,b\n0,2.0,0.5\n1,0.5,1.0\n", "a", "b"},
		"columns in another order":       {",b,a\na,0.5,2\nb,1,0.5\n", "a", "b"},
		"a title":                        {"\ufeffKinship,,\n\n,a,b\na,2,0.5\nb,0.5,1\n,,\n", "a", "b"},
		"separators and quotes in names": {",\"a;\"\"\",\"#b;\"\n\"a;\"\"\",2,0.5\n\"#b;\",0.5,1\n", `a;"`, "#b;"},
	} {
		s, err := ReadSymmetric(c[0])
		if err != nil || !slices.Equal(s.Names, c[1:]) || !slices.Equal(s.Entries, []float64{2, 0.5, 0.5, 1}) {
			t.Errorf("%s: %v, %v", writer, s, err)
			continue
		}
		if again, err := ReadSymmetric(s.CSV()); err != nil || !slices.Equal(again.Names, s.Names) || !slices.Equal(again.Entries, s.Entries) {
			t.Errorf("%s: %q reads as %v, %v", writer, s.CSV(), again, err)
		}
	}
}

func TestRoundingIsSymmetrised(t *testing.T) {
	s, err := ReadSymmetric(",a,b\na,100,50.00001\nb,49.99999,100")
	if err != nil || s.Entries[1] != 50 || s.Entries[2] != 50 {
		t.Error(s, err)
	}
}

func TestReadSymmetricErrors(t *testing.T) {
	for text, want := range map[string]string{
		"":                             "the file is empty",
		"# nothing\n":                  "the file is empty",
		",a\na,1":                      "at least two levels",
		"1":                            "at least two levels",
		",a,b,c\na,1,0,0\nb,0,1,0":     "line 1: the matrix is not square: it has 3 × 4 cells",
		",a,b\na,1\nb,0,1":             "line 3: the matrix is not square: the row has 3 cells, and line 2 has 2",
		"1,0\n0,1":                     "has no names",
		",V1,V2\n1,1,0\n2,0,1":         "has no names",
		"V1 V2\n1 0\n0 1":              "has no names",
		",1,2\n0,1,0\n1,0,1":           "rows are numbered from 0 and the columns from 1",
		",a,b\na,1,0\nc,0,1":           `line 3: row 2 of the matrix is named "c", but column 2 is "b"`,
		",a,a\na,1,0\na,0,1":           `line 3: "a" is also on line 2`,
		",a,b\na,1,NA\nb,0,1":          `line 2: the entry for "a" and "b" is "NA"`,
		",a,b\na,1,\nb,0,1":            `line 2: the entry for "a" and "b" is ""`,
		",a,b\na,Inf,0\nb,0,1":         `is "Inf"`,
		",a,b\n\na,1,0.5\nb,0.4,1":     `line 4: the matrix is not symmetric: the entry for "b" and "a" is 0.4, but 0.5 on line 3`,
		",a,b\na,1e-9,0\nb,1e-10,1e-9": "not symmetric",
	} {
		if _, err := ReadSymmetric(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", text, err, want)
		}
	}
}

// TestSeparatorOutsideQuotes has a name of several lines, and quotes that open no cell.
func TestSeparatorOutsideQuotes(t *testing.T) {
	long := "a\n" + strings.Repeat("b;c\n", 30) + "d"
	written := Symmetric{Names: []string{long, "e"}, Entries: []float64{1, 0, 0, 1}}
	if got, err := ReadSymmetric(written.CSV()); err != nil || !slices.Equal(got.Names, written.Names) {
		t.Errorf("the names are %q: %v", got.Names, err)
	}
	if got := separatorOf([]string{`5" pipe;a`, "b;c"}); got != ';' {
		t.Errorf("the separator is %q", got)
	}
}
