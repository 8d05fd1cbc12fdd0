package formula

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// program collects the body of a model's function in Go.
type program struct {
	lines   []string
	idents  map[string]bool
	defined map[string]string // the variables of expressions that several terms have
	digits  int
}

// reserved are the names that the function has, or its file, and Go's keywords.
const reserved = "c d dist drey gp model regress tensor nil float64 main Model Rows " +
	"break case chan const continue default defer else fallthrough for func go goto if import interface map package range return select struct switch type var"

// ident returns a variable's name that is like a text, and not taken.
func (w *program) ident(text string) string {
	name := camel(text)
	if first := []rune(name + "0")[0]; unicode.IsLetter(first) {
		name = string(unicode.ToLower(first)) + name[len(string(first)):]
	} else {
		name = "b" + name
	}
	return w.uniqueName(name)
}

// exported is ident for a field or a function.
func (w *program) exported(text string) string {
	name := camel(text)
	if name == "" || !unicode.IsUpper([]rune(name)[0]) {
		name = "X" + name
	}
	return w.uniqueName(name)
}

func (w *program) uniqueName(name string) string {
	out := name
	for n := 2; w.idents[out] || slices.Contains(strings.Fields(reserved), out); n++ {
		out = name + strconv.Itoa(n)
	}
	w.idents[out] = true
	return out
}

// camel joins the words of a text, each with a capital.
func camel(text string) string {
	var b strings.Builder
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		letters := []rune(word)
		b.WriteString(string(unicode.ToUpper(letters[0])) + string(letters[1:]))
	}
	return b.String()
}

func (w *program) line(format string, args ...any) {
	w.lines = append(w.lines, fmt.Sprintf(format, args...))
}

// comment begins a paragraph.
func (w *program) comment(format string, args ...any) {
	if len(w.lines) > 0 {
		w.line("")
	}
	w.line("// %s", oneLine(fmt.Sprintf(format, args...)))
}

// oneLine returns a text as a comment can have it.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
}

// define gives an expression a variable, and returns that.
func (w *program) define(name, format string, args ...any) string {
	ident := w.ident(name)
	w.line("%s := %s", ident, fmt.Sprintf(format, args...))
	return ident
}

// defineOnce is let for what has a variable already if it was there before.
func (w *program) defineOnce(name, code string) string {
	if w.defined[code] == "" {
		w.defined[code] = w.define(name, "%s", code)
	}
	return w.defined[code]
}

// formatNumber writes a number with all its digits.
func formatNumber(x float64) string {
	if x == math.Trunc(x) && math.Abs(x) < 1e9 {
		return strconv.Itoa(int(x))
	}
	return strconv.FormatFloat(x, 'g', -1, 64)
}

// lifted writes a number as a tensor.Value.
func lifted(x float64) string {
	text := formatNumber(x)
	if !strings.ContainsAny(text, ".e") {
		text += ".0"
	}
	return "tensor.Lift(" + text + ")"
}

// rounded returns x with the digits of a prior.
func (w *program) rounded(x float64) float64 { return w.roundToWidth(x, x) }

// roundToWidth rounds x at the place of the last digit that a prior has of a width.
func (w *program) roundToWidth(x, width float64) float64 {
	if width == 0 {
		width = x
	}
	digits := w.digits + exponent(x) - exponent(width)
	if digits < 1 {
		return 0
	}
	out, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', min(digits, 17)-1, 64), 64) // what was written can be read
	return out
}

// exponent returns the power of ten of a number's first digit.
func exponent(x float64) int {
	_, text, _ := strings.Cut(strconv.FormatFloat(x, 'e', -1, 64), "e")
	n, _ := strconv.Atoi(text) // 0 of what is not finite
	return n
}

// slice writes numbers.
func slice(x []float64) string {
	texts := make([]string, len(x))
	for i, v := range x {
		texts[i] = formatNumber(v)
	}
	return "[]float64{" + strings.Join(texts, ", ") + "}"
}

// array writes numbers that have a shape; one number stands for all that are the same.
func array(x []float64, shape []int) string {
	switch {
	case slices.Min(x) == slices.Max(x):
		return formatNumber(x[0])
	case len(shape) == 1:
		return slice(x)
	}
	return fmt.Sprintf("tensor.Lift(%s).Reshape(%s)", slice(x), strings.Trim(strings.ReplaceAll(fmt.Sprint(shape), " ", ", "), "[]"))
}

// quoted writes texts as arguments.
func quoted(texts []string) string {
	out := make([]string, len(texts))
	for i, text := range texts {
		out[i] = strconv.Quote(text)
	}
	return strings.Join(out, ", ")
}
