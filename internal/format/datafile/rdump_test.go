package datafile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile/statistical"
)

const dump = "# note\nN <- 2\n\"y\" <-\nc(1.5, -Inf, # more\n 3L);\nk <- 3:1\none <- c(4)\nnone <- integer(0)\nN <- 1e+01\n" +
	"x <- structure(1:6, .Dim = c(2, 3))\n`z` <- structure(c(.5, TRUE), dim = 2:1); gap <- c(1, NA)\n"

func TestDump(t *testing.T) {
	cols, err := Parse("d.data.R", []byte(dump))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, c := range cols {
		got = append(got, fmt.Sprint(c.Name, c.Shape, c.I64, c.F64, c.Err))
	}
	want := "N[] [10] [] <nil>; y[3] [] [1.5 -Inf 3] <nil>; k[3] [3 2 1] [] <nil>; one[1] [4] [] <nil>; none[0] [] [] <nil>; " +
		"x[2 3] [1 3 5 2 4 6] [] <nil>; z[2 1] [] [0.5 1] <nil>; gap[0] [] [] d.data.R:11: gap has missing values (NA)"
	if strings.Join(got, "; ") != want {
		t.Errorf("got  %s\nwant %s", strings.Join(got, "; "), want)
	}
	for text, want := range map[string]string{
		"a <- 1\nb <- c(1, x)":                `d.R:2: b: "x" is not a number`,
		"{}":                                  "d.R:1: not an R dump",
		"a <- c(1 2)":                         "is missing",
		"a <- 1:260000000":                    "d.R:1: a: this stands for 260000000 numbers: the limit is 100000000",
		"a <- 1:2\nb <- integer(99999999)":    "d.R:2: b: this stands for 99999999 numbers",
		"a <- 1:NaN":                          "the limit is",
		"a <- structure(1:5, .Dim = c(2, 3))": "there are 5 numbers",
		"a <- structure(1:2, levels = 1)":     "factors",
	} {
		if _, err := Parse("d.R", []byte(text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzDump(f *testing.F) {
	defer func(n int) { statistical.MaxDumpExpansion = n }(statistical.MaxDumpExpansion)
	statistical.MaxDumpExpansion = 10_000
	f.Add([]byte(dump))
	f.Add([]byte("a <- structure(double(0), .Dim = c(0, 3))"))
	f.Fuzz(func(t *testing.T, data []byte) {
		cols, err := statistical.ParseDump("d.R", data)
		checkParsed(t, cols, err)
	})
}
