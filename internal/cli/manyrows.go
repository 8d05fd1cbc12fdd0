package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// byteSize is a flag with a number of bytes, as 500MB.
type byteSize struct{ bytes *int64 }

func (s byteSize) String() string {
	if s.bytes == nil || *s.bytes == 0 {
		return ""
	}
	return phrase.Bytes(*s.bytes)
}

func (byteSize) Type() string { return "size" }

func (s byteSize) Set(text string) error {
	number, unit := strings.ToUpper(strings.TrimSpace(text)), int64(1)
	for i, letter := range "KMGT" {
		for _, end := range []struct {
			text string
			of   int64
		}{{string(letter) + "IB", 1024}, {string(letter) + "B", 1000}, {string(letter), 1000}} {
			if rest, ok := strings.CutSuffix(number, end.text); ok && unit == 1 {
				number = rest
				for range i + 1 {
					unit *= end.of
				}
			}
		}
	}
	x, err := strconv.ParseFloat(strings.TrimSpace(strings.TrimSuffix(number, "B")), 64)
	if err != nil || !(x*float64(unit) >= 1e6) || x*float64(unit) > 1<<60 {
		return errors.New("invalid size") // flagError says what is wanted
	}
	*s.bytes = int64(x * float64(unit))
	return nil
}

func (d *dataFile) addMemory(f *pflag.FlagSet) {
	f.Var(byteSize{&d.memory}, "memory", "maximum `size` of the rows of --data in memory; the rest is read from disk in each pass (default: the free memory)")
}

// tooMany reports whether the data don't fit in the memory that they may take.
func (d dataFile) tooMany() (bool, error) {
	size, err := d.how.Size(d.path)
	if err != nil || d.path == "-" {
		return false, err
	}
	return !datafile.Fits(size, d.memory), nil
}

// bindMany returns a model with data of which a part is in memory at a time.
func (m *Model) bindMany(precision model.Precision, d dataFile) (plan.Model, error) {
	defer shards.Frugal()()
	table, err := d.how.Open(d.path)
	if errors.Is(err, datafile.ErrWhole) {
		return plan.Model{}, fmt.Errorf("%s: does not fit in memory, and its format cannot be read in parts: convert it to Parquet", d.path)
	}
	if err != nil {
		return plan.Model{}, err
	}
	parts, order := shards.PartsOf(table), naturalOrder
	if d.bytewise {
		parts, order = shards.Bytewise(parts), ""
	}
	whole, err := m.NewOfParts(precision, m.Name, parts)
	if err != nil {
		return plan.Model{}, err
	}
	path, err := filepath.Abs(d.path)
	if err != nil {
		return plan.Model{}, err
	}
	text, err := json.MarshalIndent(dataFiles{path, d.how.Sheet, d.how.Decimal, order}, "", "  ")
	if err != nil {
		return plan.Model{}, err
	}
	return plan.ManyRows(whole, parts, datafile.Room(d.memory), plan.Document{Text: append(text, '\n'), Source: filepath.Base(d.path)})
}

// dataFiles is what a run's directory has of data that are too many for a copy.
type dataFiles struct {
	Path    string `json:"path"`
	Sheet   string `json:"sheet,omitempty"`
	Decimal string `json:"decimal,omitempty"`
	Order   string `json:"order,omitempty"` // of groups: naturalOrder, or "" in older runs, which sorted them by their bytes
}

const naturalOrder = "natural"

// reopenMany returns the model of a run whose data are where they were.
func (m *Model) reopenMany(precision model.Precision, dir string) (plan.Model, error) {
	name := filepath.Join(dir, store.DataFilesFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return plan.Model{}, err
	}
	var files dataFiles
	if err := json.Unmarshal(text, &files); err != nil {
		return plan.Model{}, fmt.Errorf("%s: %w", name, err)
	}
	how := datafile.Options{Sheet: files.Sheet, Decimal: files.Decimal}
	out, err := m.bindMany(precision, dataFile{path: files.Path, how: how, bytewise: files.Order == ""})
	if err != nil {
		return out, fmt.Errorf("the run's data must stay at their original path: %w", err)
	}
	return out, nil
}
