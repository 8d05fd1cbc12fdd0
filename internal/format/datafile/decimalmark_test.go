package datafile

import (
	"slices"
	"strings"
	"testing"
)

// A number with both separators is unambiguous: the last one is the decimal mark.
func TestBothMarks(t *testing.T) {
	for text, want := range map[string][]float64{
		"x,y\n511.6,1\n\"1,552.1\",2\n":          {511.6, 1552.1},
		"x,y\n\"-1,234,552.1\",2\n":              {-1234552.1},
		"x;y\n511,6;1\n1.552,1;2\n":              {511.6, 1552.1},
		"x;y\n1.552,123;1\n":                     {1552.123},
		"x\ty\n1,552.1\t1\n3.5\t2\n":             {1552.1, 3.5},
		"x,y\n\"1,552.1\",1\n\"1,677\",1\n":      {1552.1, 1677}, // the earlier row disambiguates the comma
		"x,y\n\"1,552\",1\n2.5,1\n":              {1552, 2.5},
		"x,y\n\"19,9\",1\n\"1.250\",1\n":         {19.9, 1250},
		"x;y\n511,6;1\n1 552,1;2\n":              {511.6, 1552.1},
		"x,y\n1 552,1\n2 677,2\n":                {1552, 2677},
		"x,y\n1.5,1\n   \n2.5,2\n \t\n\n3.5,3\n": {1.5, 2.5, 3.5}, // blank lines count as empty
	} {
		cols, err := readText(t, "d.csv", text)
		if err != nil {
			t.Errorf("%q: %v", text, err)
			continue
		}
		if got, err := cols.Get("x").Float64s(); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %v, %v, want %v", text, got, err, want)
		}
	}
}

// The error for a cell that is not a number says how to fix it.
func TestNoNumbers(t *testing.T) {
	for text, want := range map[string]string{
		"x,y\n\"1,552\",1\n\"2,512\",1\n": `row 1 (line 2): the mark in "1,552" could be a decimal mark or a thousands separator: --decimal comma or --decimal point says which it is`,
		"x,y\n\"19,9\",1\n20.5,1\n":       `row 2 (line 3): "20.5" and "19,9" have different decimal marks: use the same one`,
		"x;y\n511,6;1\n15 52,1;2\n":       `row 2 (line 3): "15 52,1" is not a number, and x has to hold numbers`,
		"x,y\n1,1\nn/a,2\n":               `"n/a" is not a number, and x has to hold numbers: if it stands for a missing value, leave the cell empty`,
		"x,y\n1.2.3,1\nx,2\n":             `"1.2.3" is not a number, and x has to hold numbers`,
		"x,y\n1,1\nabout 5,2\n":           `"about 5" is not a number, and x has to hold numbers: correct it, or leave the column out`,
	} {
		cols, err := readText(t, "d.csv", text)
		if err != nil {
			t.Errorf("%q: %v", text, err)
			continue
		}
		if _, err := cols.Get("x").Float64s(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// Numbers stored as text in a workbook must be converted there: --decimal applies only to text files.
func TestTextInWorkbook(t *testing.T) {
	c := Column{Name: "x", Shape: []int{2}, Strings: []string{"1,552", "1,677"}, File: "d.XLSX"}
	if _, err := c.Float64s(); err == nil || !strings.Contains(err.Error(), `"1,552" could be a decimal mark or a thousands separator: it is text in the workbook`) {
		t.Error(err)
	}
}
