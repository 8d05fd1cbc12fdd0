package cmdstan

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// sheet is a CSV file that is written. Its errors are those of close.
type sheet struct {
	file    *os.File
	w       *bufio.Writer
	digits  int
	columns []stan.Column
	line    []byte
}

// create begins a chain's file with the arguments.
func (r *run) create(c chain) (*sheet, error) { return r.createAt(c, "output.file") }

// createAt is create for the file of another argument.
func (r *run) createAt(c chain, argument string) (*sheet, error) {
	f, err := os.Create(c.file(r.args.at(argument), false))
	if err != nil {
		return nil, err
	}
	s := &sheet{file: f, w: bufio.NewWriterSize(f, 1<<16), digits: r.args.at("output.sig_figs").int()}
	if s.digits < 1 {
		s.digits = 8
	}
	s.comment("stan_version_major = "+major, "stan_version_minor = "+minor, "stan_version_patch = "+patch, "model = "+r.Name, "start_datetime = "+r.when())
	for _, line := range r.args.lines("") {
		if strings.HasPrefix(line, "id = ") {
			line = "id = " + strconv.Itoa(c.id)
		}
		s.comment(line)
	}
	s.comment("stanc_version = stanc3 v"+version, "stancflags = ", "sampler = drey")
	return s, nil
}

func (s *sheet) comment(lines ...string) {
	for _, line := range lines {
		_, _ = s.w.WriteString("# " + line + "\n")
	}
}

// noBlock is after all blocks.
const noBlock = stan.GeneratedQuantities + 1

// later returns a sheet for rows that are known before what stands above them, and what adds these to s.
func (s *sheet) later() (rows *sheet, add func() error, err error) {
	f, err := os.CreateTemp("", "drey-rows-")
	if err != nil {
		return nil, nil, err
	}
	gone := os.Remove(f.Name()) == nil // so that a kill leaves nothing; Windows removes no open file
	rows = &sheet{file: f, w: bufio.NewWriterSize(f, 1<<16), digits: s.digits, columns: s.columns}
	return rows, func() error {
		err := rows.w.Flush()
		if err == nil {
			_, err = io.Copy(s.w, io.NewSectionReader(f, 0, math.MaxInt64))
		}
		if err = errors.Join(err, f.Close()); !gone {
			err = errors.Join(err, os.Remove(f.Name()))
		}
		return err
	}, nil
}

// header names some columns, and those of the variables from a block on.
func (s *sheet) header(names []string, of *stan.Direct, from stan.Block) {
	s.columns = slices.DeleteFunc(of.Columns(), func(c stan.Column) bool { return of.Variables[c.Variable].Block < from })
	names = slices.Clone(names)
	for _, c := range s.columns {
		names = append(names, c.Name)
	}
	_, _ = s.w.WriteString(strings.Join(names, ",") + "\n")
}

// row writes some numbers, and then the variables.
func (s *sheet) row(lead []float64, variables [][]float64) {
	s.line = s.line[:0]
	for _, x := range lead {
		s.line = append(appendNumber(s.line, x, s.digits), ',')
	}
	for _, c := range s.columns {
		s.line = append(appendNumber(s.line, variables[c.Variable][c.Element], s.digits), ',')
	}
	if len(s.line) > 0 {
		s.line[len(s.line)-1] = '\n'
	}
	_, _ = s.w.Write(s.line)
}

// rowOf writes the row of some parameters, and returns their position.
func (s *sheet) rowOf(o *outputs, parameters [][]float64, lead ...float64) ([]float64, error) {
	variables, position, err := o.of(parameters)
	if err == nil {
		s.row(lead, variables)
		o.tell(o.rejected)
	}
	return position, err
}

// close ends the file, and returns the first error with what is wrong.
func (s *sheet) close(err error) error { return errors.Join(err, s.w.Flush(), s.file.Close()) }

// appendNumber writes a number as C++ does.
func appendNumber(b []byte, x float64, digits int) []byte {
	switch {
	case math.IsNaN(x):
		return append(b, "nan"...)
	case math.IsInf(x, 1):
		return append(b, "inf"...)
	case math.IsInf(x, -1):
		return append(b, "-inf"...)
	}
	return strconv.AppendFloat(b, x, 'g', digits, 64)
}

func number(x float64, digits int) string { return string(appendNumber(nil, x, digits)) }

// table is a CSV file that was read.
type table struct {
	path     string
	settings map[string]string // of its comments; the first of each name
	names    []string
	warmup   [][]float64
	rows     [][]float64 // after those
	seconds  float64     // of sampling
}

func readTable(path string) (*table, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	t := &table{path: path, settings: map[string]string{}}
	for i, line := range strings.Split(string(text), "\n") {
		switch line = strings.TrimSpace(line); {
		case line == "":
		case line[0] == '#':
			t.note(strings.TrimSpace(line[1:]))
		case t.names == nil:
			t.names = strings.Split(strings.NewReplacer(`"`, "", " ", "").Replace(line), ",")
		default:
			row := make([]float64, 0, len(t.names))
			for cell := range strings.SplitSeq(line, ",") {
				x, err := strconv.ParseFloat(strings.Replace(strings.TrimSpace(cell), "-nan", "nan", 1), 64)
				if err != nil && !errors.Is(err, strconv.ErrRange) {
					return nil, fmt.Errorf("%s, line %d: %q is no number", path, i+1, cell)
				}
				row = append(row, x)
			}
			if len(row) != len(t.names) {
				return nil, fmt.Errorf("%s, line %d has %d numbers, and the header %d names", path, i+1, len(row), len(t.names))
			}
			t.rows = append(t.rows, row)
		}
	}
	if saved, _ := strconv.ParseBool(t.settings["save_warmup"]); saved && t.settings["algorithm"] != "fixed_param" {
		n := min(len(t.rows), thinned(max(0, t.int("num_warmup")), max(1, t.int("thin"))))
		t.warmup, t.rows = t.rows[:n], t.rows[n:]
	}
	return t, nil
}

// note takes what a comment says.
func (t *table) note(comment string) {
	if name, value, ok := strings.Cut(comment, " = "); ok && t.settings[name] == "" {
		t.settings[name] = strings.TrimSpace(strings.TrimSuffix(value, "(Default)"))
	}
	if seconds, ok := strings.CutSuffix(comment, " seconds (Sampling)"); ok {
		t.seconds, _ = strconv.ParseFloat(seconds, 64)
	}
}

// int returns a setting, 0 where there is none.
func (t *table) int(name string) int {
	n, _ := strconv.Atoi(t.settings[name])
	return n
}

// thinned returns how many of some transitions are kept.
func thinned(transitions, thin int) int { return (transitions + thin - 1) / thin }

// parameters returns what finds the values of parameters in a row.
func (t *table) parameters(of *stan.Direct) (func(row []float64) [][]float64, error) {
	var found [][]int
	for _, v := range of.Of(stan.Parameters) {
		found = append(found, make([]int, tensor.NumElements(v.Shape)))
	}
	places := map[string]int{}
	for i, name := range t.names {
		places[name] = i
	}
	for _, c := range of.Columns() {
		if place, ok := places[c.Name]; c.Variable < len(found) && !ok {
			return nil, fmt.Errorf("%s has no column %s where the model has that parameter: want draws of the same model, with data of the same sizes", t.path, c.Name)
		} else if c.Variable < len(found) {
			found[c.Variable][c.Element] = place
		}
	}
	return func(row []float64) [][]float64 {
		out := make([][]float64, len(found))
		for i, columns := range found {
			for _, column := range columns {
				out[i] = append(out[i], row[column])
			}
		}
		return out
	}, nil
}
