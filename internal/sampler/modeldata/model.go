// Package modeldata holds a model with its data, in memory or streamed. It checks the data against the model, says which
// files and sites a run stores of both, and tells whether a stored run was made from them.
package modeldata

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"runtime/debug"
	"slices"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Model is a model with its data, and the origin of both.
type Model struct {
	*model.Model
	Program    store.Program // the executable that contains it
	DataSource string        // base name of the data file; "" for data from code or a program file
	File       File          // the source that the model was read from; zero if there is none
	Replaced   bool          // its data differ from those in a Whole File
	Rows       *Rows         // all rows, if the model holds only the first ones; otherwise nil
	Debugger   Debugger      // nil unless the model's language has one
	Seed       *uint64       // in a Series, the seed for these data; nil for that of the Series
	// Table is the size of the table that the data were read from; nil for other data.
	Table *store.TableSize
	// Survey rebuilds a model that was bound in memory without its rows, for predictions. It may be nil.
	Survey *dataset.Findings
	// FileList describes the files that data in memory were read from. It is zero for other data.
	FileList plan.Document
	// KeyDecimals has, for each factor with a group such as 1.1, the decimals to which the fitted text pads its keys.
	KeyDecimals map[string]int
	// ChangedFiles names the files of Rows that were modified since their run began; "" for none.
	ChangedFiles string
	// Notice, if not nil, receives one-line notes on unused data columns, subsampled plates that a run reads in full,
	// and unavailable predictive draws.
	Notice func(line string)

	// Restored is nil, except on a worker, where the model can't be traced.
	Restored *Restored
}

// Restored is what a worker is sent instead of tracing the model.
type Restored struct {
	Sources          []string
	WithoutJacobians *model.Bundle // nil unless the job needs it
}

// FileListFile is where a run keeps Model.FileList. Its prefix lets coordinators of earlier releases store it.
const FileListFile = store.ModelText + "files.json"

// Origin returns the description of the model's data files, whether its rows are streamed or in memory.
func (m Model) Origin() plan.Document {
	if m.Rows != nil {
		return m.Rows.Origin()
	}
	return m.FileList
}

// File is the source of a model. Runs keep a copy of it.
type File struct {
	plan.Document
	Name  string // name of the copy in a run's directory
	Whole bool   // it contains the data and all programs of the model
}

// For returns the file with the text that a run of m must store. m may be nil.
func (f File) For(m *model.Model) File {
	if m != nil && m.Text != "" {
		f.Text = []byte(m.Text)
	}
	return f
}

// ProgramFile returns the File for a program file, NAME.drey.
func ProgramFile(text []byte, source string) File {
	return File{plan.Document{Text: text, Source: source}, store.ProgramFile, true}
}

// largeData is the data size, in bytes, above which parsing or planning leaves enough garbage to justify a collection.
const largeData = 16 << 20

// ReleaseGarbage returns temporary copies of large data to the operating system. Go would otherwise keep them for minutes.
func (m Model) ReleaseGarbage() {
	if BytesOf(m.Columns) >= largeData {
		debug.FreeOSMemory()
	}
}

// BytesOf returns the size of columns.
func BytesOf(columns []model.Column) int {
	size := 0
	for _, c := range columns {
		size += len(c.Bytes)
	}
	return size
}

// hasData reports whether the model was given data other than those in its program file.
func (m Model) hasData() bool {
	return m.Replaced || !m.File.Whole && len(m.Columns)+len(m.Statics) > 0
}

// DataColumns returns the data to store in a file: the columns (for a program file, only the replaceable ones), then
// the static integers by name.
func (m Model) DataColumns() (out datafile.Columns) {
	for _, c := range m.Columns {
		if m.File.Whole && !slices.Contains(m.Replaceable(), c.Name) {
			continue
		}
		x := c.Values()
		copied := datafile.Column{Name: c.Name, Shape: slices.Clone(c.Shape), F64: x.F64, I64: x.I64, Bool: x.Bool, Groups: x.Groups, Declared: x.Declared}
		if c.Transform != nil {
			copied.Done = c.Transform.String()
		}
		out = append(out, copied)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Statics)) {
		out = append(out, datafile.Column{Name: name, I64: []int64{int64(m.Statics[name])}})
	}
	return out
}

// AllColumns is like DataColumns, but includes a program file's irreplaceable columns. It omits the arrays in the
// model's code, which are only named constant_0, constant_1, …
func (m Model) AllColumns() datafile.Columns {
	m.File = File{}
	return slices.DeleteFunc(m.DataColumns(), func(c datafile.Column) bool { return Unnamed(c.Name) })
}

// Unnamed reports whether a column is such an array in the model's code.
func Unnamed(column string) bool { return unnamed.MatchString(column) }

var unnamed = regexp.MustCompile(`^constant_\d+$`)

// storable returns an error for an integer that DataColumns cannot represent.
func (m Model) storable() error {
	for _, c := range m.Columns {
		if c.DType != tensor.U64 {
			continue
		}
		x := c.Values().I64
		if i := slices.IndexFunc(x, func(n int64) bool { return n < 0 }); i >= 0 {
			return fmt.Errorf("data %q: element %d, %d, is too large for the run's copy of the data", c.Name, i, uint64(x[i]))
		}
	}
	return nil
}

// digest returns the digest of the data.
func (m Model) digest() string {
	columns := slices.Clone(m.Columns)
	for _, name := range slices.Sorted(maps.Keys(m.Statics)) {
		var b []byte
		for shift := 0; shift < 64; shift += 8 {
			b = append(b, byte(uint64(m.Statics[name])>>shift))
		}
		columns = append(columns, model.Column{Name: name, DType: tensor.I64, Bytes: b})
	}
	return model.DataDigest(columns)
}

// Copies returns the inputs that a run's directory keeps, and their writers.
func (m Model) Copies(cfg plan.Config) ([]store.Input, []store.Copy, error) {
	var inputs []store.Input
	var copies []store.Copy
	switch {
	case m.Rows != nil:
		digest, err := m.Rows.sum()
		if err != nil {
			return nil, nil, err
		}
		inputs = append(inputs, store.Input{Role: "data", Name: store.DataFilesFile, Source: m.DataSource, SHA256: digest})
		copies = append(copies, store.Copy{Name: store.DataFilesFile, Write: m.Rows.files.Write})
		if spool := m.Rows.Spool; spool != nil {
			if digest, err = spool.Digest(); err != nil {
				return nil, nil, err
			}
			inputs = append(inputs, store.Input{Role: "spool", Name: SpoolFile, SHA256: digest})
			copies = append(copies, store.Copy{Name: SpoolFile, Write: spool.CopyTo})
		}
	case m.hasData():
		data, written, err := m.DataCopy()
		if err != nil {
			return nil, nil, err
		}
		inputs, copies = append(inputs, data), append(copies, written)
	}
	var survey plan.Document
	if findings := cmp.Or(m.Findings(), m.Survey); findings != nil {
		var err error
		if survey.Text, err = json.Marshal(findings); err != nil {
			return nil, nil, err
		}
	}
	durations, err := m.durationsDocument()
	if err != nil {
		return nil, nil, err
	}
	keys, err := m.keyDecimalsDocument()
	if err != nil {
		return nil, nil, err
	}
	for _, d := range []struct {
		role, name string
		doc        plan.Document
	}{
		{"program", m.File.Name, m.File.Document}, {"survey", store.SurveyFile, survey}, {"file_list", FileListFile, m.FileList},
		{"duration_units", DurationsFile, durations}, {"key_decimals", KeyDecimalsFile, keys},
		{"init", store.InitFile, cfg.Init}, {"inverse_mass_matrix", store.InverseMassMatrixFile, cfg.InverseMassMatrix},
		{"transport", store.TransportFile, cfg.Transport}, {plan.MapRole, store.TransportFile, cfg.Map},
	} {
		if len(d.doc.Text) > 0 {
			inputs, copies = Keep(inputs, copies, d.role, d.name, d.doc)
		}
	}
	return inputs, copies, nil
}

// Keep adds a document to the inputs that a run's directory keeps, and to their writers.
func Keep(inputs []store.Input, copies []store.Copy, role, name string, doc plan.Document) ([]store.Input, []store.Copy) {
	input := store.Input{Role: role, Name: name, Source: doc.Source, SHA256: digestOf(doc.Text)}
	return append(inputs, input), append(copies, store.Copy{Name: name, Write: doc.Write})
}

// DataCopy returns the model's data as an input of a run, and the writer of its copy.
func (m Model) DataCopy() (store.Input, store.Copy, error) {
	return store.Input{Role: "data", Name: store.DataFile, Source: m.DataSource, SHA256: m.digest()},
		store.Copy{Name: store.DataFile, Write: func(w io.Writer) error { return datafile.Encode(w, m.DataColumns()) }}, m.storable()
}

func digestOf(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// UnsummarisedNotes returns the model's notes, except those on dropped rows, empty cells and weights. A run records
// these, and its summary reports them.
func (m Model) UnsummarisedNotes() []string {
	return slices.DeleteFunc(slices.Clone(m.Notes), func(note string) bool {
		return m.Dropped != nil && note == m.Dropped.Note() || slices.Contains(m.EmptyCells, note) ||
			slices.ContainsFunc(m.Weights, func(w model.Weights) bool { return slices.Contains(w.Notes(), note) })
	})
}
