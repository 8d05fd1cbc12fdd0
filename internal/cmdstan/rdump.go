package cmdstan

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// R's dump format, which Stan used for data before JSON.
var (
	dumpComment   = regexp.MustCompile(`#.*`)
	dumpName      = regexp.MustCompile("[\"'`]?([\\w.]+)[\"'`]?\\s*<-")
	dumpStructure = regexp.MustCompile(`^structure\((.*),(?:\.Dim|dim)=(.*)\)$`)
	dumpZeros     = regexp.MustCompile(`^(?:integer|double|numeric)\((\d*)\)$`)
)

// maxDumpElements limits how many numbers a short expression such as 1:1000000 may expand to.
const maxDumpElements = 1 << 28

// readDump parses assignments of the forms name <- 3, c(1, 2), 1:5, double(0) and structure(c(…), .Dim = c(2, 3)).
func readDump(text string) (model.Data, error) {
	text = dumpComment.ReplaceAllString(text, "")
	found, out := dumpName.FindAllStringSubmatchIndex(text, -1), model.Data{}
	if len(found) == 0 && strings.TrimSpace(text) != "" {
		return nil, errors.New("nothing is assigned: want lines such as y <- c(1, 2)")
	}
	for i, at := range found {
		end := len(text)
		if i+1 < len(found) {
			end = found[i+1][0]
		}
		name := text[at[2]:at[3]]
		a, err := dumpedArray(strings.TrimSuffix(strings.Join(strings.Fields(text[at[1]:end]), ""), ";"))
		if err != nil {
			return nil, fmt.Errorf("line %d: %s: %w", 1+strings.Count(text[:at[0]], "\n"), name, err)
		}
		out[name] = a
	}
	return out, nil
}

func dumpedArray(text string) (a model.Array, err error) {
	parts := dumpStructure.FindStringSubmatch(text)
	if parts == nil {
		if a.F64, err = dumpedNumbers(text); len(a.F64) != 1 || strings.HasPrefix(text, "c(") {
			a.Shape = []int{len(a.F64)}
		}
		return a, err
	}
	numbers, e1 := dumpedNumbers(parts[1])
	sizes, e2 := dumpedNumbers(parts[2])
	all := 1.0
	for _, n := range sizes {
		a.Shape, all = append(a.Shape, int(n)), all*n
	}
	if err := errors.Join(e1, e2); err != nil {
		return a, err
	}
	if slices.ContainsFunc(sizes, func(n float64) bool { return n < 0 || n != float64(int32(n)) }) || all != float64(len(numbers)) {
		return a, fmt.Errorf("there are %d numbers, and the sizes are %v", len(numbers), sizes)
	}
	a.F64 = make([]float64, tensor.NumElements(a.Shape))
	for i, at := range stan.ColumnMajor(a.Shape) {
		a.F64[at.Offset] = numbers[i]
	}
	return a, nil
}

func dumpedNumbers(text string) ([]float64, error) {
	if zeros := dumpZeros.FindStringSubmatch(text); zeros != nil {
		n, _ := strconv.Atoi(zeros[1]) // 0 if omitted
		return make([]float64, min(n, maxDumpElements)), nil
	}
	if inner, ok := strings.CutPrefix(text, "c("); ok {
		text = strings.TrimSuffix(inner, ")")
	}
	out := []float64{}
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		first, last, ranges := strings.Cut(strings.ReplaceAll(word, "L", ""), ":")
		x, err := strconv.ParseFloat(first, 64)
		end := x
		if err == nil && ranges {
			end, err = strconv.ParseFloat(last, 64)
		}
		if err != nil || ranges && !(max(x, -x, end, -end) < maxDumpElements) {
			return nil, fmt.Errorf("%.40q is no number", word)
		}
		for out = append(out, x); x+1 <= end && ranges; out = append(out, x) {
			x++
		}
		for ; x-1 >= end && ranges; out = append(out, x) {
			x--
		}
	}
	return out, nil
}
