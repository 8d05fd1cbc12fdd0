package statistical

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
)

// This file reads R's dump format, which Stan used for data before JSON (CmdStan User's Guide, "RDump Format for
// CmdStan").

// MaxDumpExpansion limits how many numbers the short forms 1:n and integer(n) of one file may stand for. Tests lower it.
var MaxDumpExpansion = 100_000_000

// dumpAssignment matches the start of an assignment. The name may be quoted.
var dumpAssignment = regexp.MustCompile("^[\"'`]?([\\w.]+)[\"'`]?\\s*<-")

// dumpParser is a recursive-descent parser. It reports errors by panicking with a dumpError.
type dumpParser struct {
	path, rest string
	line       int
	name       string // of the current variable
	missing    bool   // it has an NA
	expanded   int    // numbers that short forms have produced so far
}

type dumpError struct{ error }

// ParseDump reads assignments of the forms name <- 3, c(1, 2), 1:5, double(0) and structure(c(…), .Dim = c(2, 3)). As
// in R, the last assignment to a name counts.
func ParseDump(path string, data []byte) (cols column.Columns, err error) {
	defer func() {
		switch e := recover().(type) {
		case nil:
		case dumpError:
			cols, err = nil, e.error
		default:
			panic(e)
		}
	}()
	p := &dumpParser{path: path, rest: strings.TrimPrefix(string(data), "\ufeff"), line: 1}
	index := map[string]int{}
	for p.skipSpace(); p.rest != ""; p.skipSpace() {
		c := p.assignment()
		if i, ok := index[c.Name]; ok {
			cols[i] = c
			continue
		}
		index[c.Name], cols = len(cols), append(cols, c)
	}
	return column.AsArrays(cols, nil)
}

func (p *dumpParser) fail(format string, args ...any) {
	panic(dumpError{column.AtLine(p.path, p.line, "%s: %s", p.name, fmt.Sprintf(format, args...))})
}

// skipSpace consumes white space and comments.
func (p *dumpParser) skipSpace() {
	for comment := false; p.rest != ""; p.rest = p.rest[1:] {
		switch c := p.rest[0]; {
		case c == '\n':
			p.line, comment = p.line+1, false
		case c == '#':
			comment = true
		case !comment && c != ' ' && c != '\t' && c != '\r':
			return
		}
	}
}

// accept consumes the tokens if all of them come next.
func (p *dumpParser) accept(tokens ...string) bool {
	before := *p
	for _, token := range tokens {
		p.skipSpace()
		var ok bool
		if p.rest, ok = strings.CutPrefix(p.rest, token); !ok {
			*p = before
			return false
		}
	}
	return true
}

func (p *dumpParser) expect(token string) {
	if !p.accept(token) {
		p.fail("a %q is missing", token)
	}
}

func (p *dumpParser) assignment() column.Column {
	m := dumpAssignment.FindStringSubmatch(p.rest[:min(len(p.rest), 1000)])
	if m == nil {
		panic(dumpError{column.AtLine(p.path, p.line, "not an R dump: want assignments such as y <- c(1, 2)")})
	}
	c := column.Column{Name: m[1], Line: p.line}
	p.name, p.missing, p.rest, p.line = c.Name, false, p.rest[len(m[0]):], p.line+strings.Count(m[0], "\n")
	if p.accept("structure", "(") {
		c.F64, c.Shape = p.array()
	} else {
		var scalar bool
		if c.F64, scalar = p.vector(); !scalar {
			c.Shape = []int{len(c.F64)}
		}
	}
	p.accept(";")
	if p.missing {
		c.Unusable(column.AtLine(p.path, c.Line, "%s has missing values (NA)", c.Name))
	} else if !slices.ContainsFunc(c.F64, func(x float64) bool { return !isInt32(x) }) && len(c.F64) > 0 {
		c.I64 = make([]int64, len(c.F64))
		for i, x := range c.F64 {
			c.I64[i] = int64(x)
		}
		c.F64 = nil
	}
	return c
}

// isInt32 reports whether x can be one of R's integers. A negative zero can't.
func isInt32(x float64) bool {
	return x == math.Trunc(x) && math.Abs(x) <= math.MaxInt32 && (x != 0 || !math.Signbit(x))
}

// array parses the arguments of structure, and returns the elements in row-major order.
func (p *dumpParser) array() (elements []float64, shape []int) {
	byColumn, _ := p.vector()
	if !p.accept(",", ".Dim", "=") && !p.accept(",", "dim", "=") {
		p.fail("want structure(c(…), .Dim = c(…)): factors, lists and data frames can't be read")
	}
	sizes, _ := p.vector()
	p.expect(")")
	if len(sizes) == 0 || len(sizes) > column.MaxAxes {
		p.fail("an array has from 1 to %d dimensions, not %d", column.MaxAxes, len(sizes))
	}
	size := 1.0
	for _, n := range sizes {
		if !isInt32(n) || n < 0 {
			p.fail("%v is not a size", n)
		}
		shape, size = append(shape, int(n)), size*n
	}
	if size != float64(len(byColumn)) {
		p.fail("there are %d numbers, and the sizes are %v", len(byColumn), shape)
	}
	elements, at := make([]float64, len(byColumn)), column.FortranIndex(shape)
	for i := range elements {
		elements[i] = byColumn[at(i)]
	}
	return elements, shape
}

// vector parses a number, a range, c(…) or integer(n). scalar reports whether it is a single number without c(…).
func (p *dumpParser) vector() (x []float64, scalar bool) {
	x = []float64{}
	switch {
	case p.accept("c", "("):
		for !p.accept(")") {
			if len(x) > 0 && !p.accept(",") {
				p.fail(`a "," or ")" is missing`)
			}
			x = p.appendRange(x)
		}
		return x, false
	case p.accept("integer", "("), p.accept("double", "("), p.accept("numeric", "("):
		if p.accept(")") {
			return x, false
		}
		n := p.number()
		if p.expect(")"); n != math.Trunc(n) || n < 0 {
			p.fail("%v is not a size", n)
		}
		return make([]float64, p.expand(n)), false
	}
	x = p.appendRange(x)
	return x, len(x) == 1
}

// appendRange appends a number, or those of a range such as 1:5 or 5:1.
func (p *dumpParser) appendRange(x []float64) []float64 {
	from := p.number()
	if !p.accept(":") {
		return append(x, from)
	}
	to := p.number()
	n := p.expand(math.Floor(math.Abs(to-from)) + 1)
	x = slices.Grow(x, n)
	for i := range n {
		x = append(x, from+math.Copysign(float64(i), to-from))
	}
	return x
}

// expand accounts for n numbers that are not written out, and returns n.
func (p *dumpParser) expand(n float64) int {
	if !(n <= float64(MaxDumpExpansion-p.expanded)) {
		p.fail("this stands for %.0f numbers: the limit is %d for all ranges of a file", n, MaxDumpExpansion)
	}
	if p.expanded += int(n); n > 1<<20 {
		if err := limit.CheckSize(p.path, 8*int64(p.expanded)); err != nil {
			panic(dumpError{err})
		}
	}
	return int(n)
}

func (p *dumpParser) number() float64 {
	sign := 1.0
	if p.accept("-") {
		sign = -1
	}
	p.skipSpace()
	end := strings.IndexAny(p.rest, ",:;()# \t\r\n")
	if end < 0 {
		end = len(p.rest)
	}
	word := p.rest[:end]
	p.rest = p.rest[end:]
	switch word {
	case "NA", "NA_integer_", "NA_real_":
		p.missing = true
		return math.NaN()
	case "TRUE":
		return sign
	case "FALSE":
		return 0
	}
	x, err := strconv.ParseFloat(strings.TrimSuffix(word, "L"), 64)
	if err != nil {
		p.fail("%s is not a number", column.Quote(word))
	}
	return sign * x
}
