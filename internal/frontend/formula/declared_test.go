package formula

import (
	"bytes"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Tests of columns whose files declare their types. testdata/columns.R wrote the files and R's answers.

func typedTable(t *testing.T, name string) model.Data {
	t.Helper()
	columns, err := datafile.Read("testdata/columns/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return shards.DataOf(columns)
}

// storedCopy returns the data of a model as a run stores and reads them.
func storedCopy(t *testing.T, m *model.Model) model.Data {
	t.Helper()
	var columns datafile.Columns
	for _, c := range m.Columns {
		a := c.Values()
		columns = append(columns, datafile.Column{Name: c.Name, Shape: c.Shape, F64: a.F64, I64: a.I64, Groups: a.Groups, Declared: a.Declared})
	}
	var file bytes.Buffer
	if err := datafile.Encode(&file, columns); err != nil {
		t.Fatal(err)
	}
	columns, err := datafile.Parse("data.arrow", file.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return shards.DataOf(columns)
}

// TestDeclaredDesigns compares design matrices with R's, from each file and from a run's copy of its data. As new rows,
// the file must give the columns that were fitted.
func TestDeclaredDesigns(t *testing.T) {
	type design struct {
		Formula string
		Columns [][]float64
	}
	var r struct{ Labels, Factors []design }
	readJSON(t, "columns/designs.json", &r)
	for file, designs := range map[string][]design{
		"labels.sav": r.Labels, "labels.dta": r.Labels, "labels.rds": r.Labels, "factors.rds": r.Factors,
	} {
		data := typedTable(t, file)
		for _, want := range designs {
			t.Run(file+" "+want.Formula, func(t *testing.T) {
				m := modelOf(t, "y ~ "+want.Formula, model.F64, data)
				for source, rows := range map[string]model.Data{"file": data, "copy": storedCopy(t, m)} {
					f, b := built(t, "y ~ "+want.Formula, rows)
					names, columns := matrix(t, b, parseTerms(f.statements[0].right).fixed, nil, b.rows)
					lacks := func(column []float64) bool {
						return !slices.ContainsFunc(columns, func(own []float64) bool {
							return slices.EqualFunc(own, column, func(x, y float64) bool { return math.Abs(x-y) < 1e-11 })
						})
					}
					if len(columns) != len(want.Columns) || slices.ContainsFunc(want.Columns, lacks) {
						t.Errorf("from the %s, %q are\n%v, and R has\n%v", source, names, columns, want.Columns)
					}
				}
				again, err := m.WithRows(data, false)
				if err != nil || dataset.Digest(again.Columns) != dataset.Digest(m.Columns) {
					t.Errorf("as new rows the file has other columns: %v", err)
				}
			})
		}
	}
}

func TestDeclaredNamesAndNotes(t *testing.T) {
	for _, c := range []struct{ file, formula, labels, note string }{
		{"labels.dta", "y ~ site", "site[Other (2)] site[Other (3)]", `values of site that share the label "Other" are separate groups`},
		{"labels.sav", "y ~ (1 | site)", "", `"Other (2)", "Other (3)"`},
		{"labels.sav", "y ~ arm", "arm[2] arm[3]", "arm is text in its file, and so a factor"},
		{"labels.dta", "y ~ pain", "pain", "pain has value labels for only some of its values"},
		{"labels.rds", "y ~ factor(pain)", "pain[1] pain[2] pain[3] pain[4] pain[5]", ""},
		{"labels.sav", "y ~ as_factor(pain)", "pain[1] pain[2] pain[3] pain[4] pain[worst]", ""},
		{"labels.sav", "y ~ as.numeric(dose)", "as.numeric(dose)", `its values: 0 for "placebo", 2 for "unused"`},
		{"labels.sav", "dose ~ x; family poisson", "x", "as a number it has its values"},
		{"labels.sav", "y ~ dose; levels dose = 100|20|5|0", "dose[20] dose[5] dose[0]", ""},
		{"factors.rds", "y ~ sum", "sum[p] sum[q] sum[r]", "sum has the contrasts that its file gives it: contr.sum"},
		{"factors.rds", "y ~ base", "base[p] base[q] base[s]", "contr.treatment"},
		{"factors.rds", "y ~ trend", "trend[L] trend[Q] trend[C]", "contr.poly"},
		{"factors.rds", "y ~ own", "own[first] own[2] own[3]", "a matrix"},
		{"factors.rds", "y ~ dropped", "dropped[r] dropped[s]", "those of its file are dropped"},
		{"factors.rds", "y ~ yes", "yes[yes] yes[Yes]", `"yes" and "Yes" are two groups of yes`},
	} {
		data := typedTable(t, c.file)
		_, b := built(t, c.formula, data)
		var labels []string
		for _, e := range b.current.mean.fixedEffects {
			for cell := range e.sd {
				labels = append(labels, e.label(cell))
			}
		}
		notes := strings.Join(modelOf(t, c.formula, model.F64, data).Notes, "\n")
		if strings.Join(labels, " ") != c.labels || !strings.Contains(notes, c.note) {
			t.Errorf("%s of %s: coefficients %q, notes %q", c.formula, c.file, labels, notes)
		}
	}
}

func TestDeclaredErrors(t *testing.T) {
	for _, c := range [][3]string{
		{"labels.sav", "y ~ log(cyl)", "as.numeric(as.character(cyl)) the labels"},
		{"labels.sav", "y ~ I(cyl == 6)", "numbers other than its values"},
		{"labels.dta", "y ~ I(pain & x > 0)", "unlike the comparison pain != 0"},
		{"factors.rds", "y ~ log(digits)", "digits is a factor"},
		{"factors.rds", "y ~ sparse", "assign a plain matrix in R"},
	} {
		f, err := Read(c[1])
		if err == nil {
			_, err = f.build(typedTable(t, c[0]), tensor.F64)
		}
		if err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%s of %s: %v, want …%s…", c[1], c[0], err, c[2])
		}
	}
}

// TestEventsByLabel checks that the event of Surv() is the level that says yes, though its value is the smaller one.
func TestEventsByLabel(t *testing.T) {
	data := typedTable(t, "labels.sav")
	_, b := built(t, "Surv(exp(y), died) ~ x", data)
	_, censored := b.censoringCodes(b.current.additions["cens"].args[0])
	for i, label := range data["died"].(dataset.Array).Called {
		if (censored[i] == 1) != (label == "No") {
			t.Fatalf("row %d says %s, and its censoring code is %v", i+1, label, censored[i])
		}
	}
}
