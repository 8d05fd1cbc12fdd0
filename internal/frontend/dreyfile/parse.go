package dreyfile

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

// archive is the zip archive of a program file.
type archive map[string]*zip.File

// Parse returns the model in the content of a program file.
func Parse(content []byte) (*model.Model, error) {
	a, m, err := openManifest(content)
	if err != nil {
		return nil, err
	}
	p, err := a.imported(m)
	if err != nil {
		return nil, err
	}
	return model.Import(p)
}

func openManifest(content []byte) (archive, *manifest, error) {
	a, err := open(content)
	if err != nil {
		return nil, nil, err
	}
	text, err := a.read(manifestName, maxManifest)
	if err != nil {
		return nil, nil, err
	}
	m, err := parseManifest(text)
	return a, m, err
}

// imported reads the data and programs that a manifest lists.
func (a archive) imported(m *manifest) (p model.Imported, err error) {
	p = model.Imported{SummedOut: m.SummedOut, Notes: m.Notes}
	if m.Language == model.NumPyro || m.Language == model.PyMC { // other exporters get the advice for any Python model
		p.Language = m.Language
	}
	if p.Manifest, err = m.modelManifest(); err != nil {
		return p, err
	}
	if p.Columns, err = a.columns(m.Columns); err != nil {
		return p, err
	}
	for _, c := range m.Columns {
		if c.Given {
			p.Given = append(p.Given, c.Name)
		}
	}
	if err := a.programs(m, &p); err != nil {
		return p, err
	}
	err = dropEmpty(&p)
	return p, err
}

func open(content []byte) (archive, error) {
	z, err := zip.NewReader(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, fmt.Errorf("not a program file, or a truncated one: %w", err)
	}
	a := archive{}
	for _, f := range z.File {
		if a[f.Name] != nil {
			return nil, fmt.Errorf("the entry %q occurs twice", f.Name)
		}
		a[f.Name] = f
	}
	return a, nil
}

// read returns the content of an entry, which may have at most limit bytes.
func (a archive) read(name string, limit int64) ([]byte, error) {
	f := a[name]
	if f == nil {
		return nil, fmt.Errorf("the entry %q is missing: the file is incomplete", name)
	}
	if f.UncompressedSize64 > uint64(limit) {
		return nil, fmt.Errorf("the entry %q has %d bytes, more than the limit of %d", name, f.UncompressedSize64, limit)
	}
	if !datafile.Fits(int64(f.UncompressedSize64), 0) {
		return nil, fmt.Errorf("the entry %q has %d bytes, too many for the free memory: use a larger machine", name, f.UncompressedSize64)
	}
	r, err := f.Open()
	if err != nil {
		return nil, fmt.Errorf("the entry %q: %w", name, err)
	}
	text := make([]byte, f.UncompressedSize64)
	if _, err = io.ReadFull(r, text); err == nil {
		_, err = io.Copy(io.Discard, r) // archive/zip checks the declared size and the checksum at the end
	}
	if err = errors.Join(err, r.Close()); err != nil {
		return nil, fmt.Errorf("the entry %q is damaged: %w", name, err)
	}
	return text, nil
}

// readVerified is like read, and checks the entry's digest against the manifest.
func (a archive) readVerified(e entry, limit int64) ([]byte, error) {
	text, err := a.read(e.File, limit)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(text)
	if got := hex.EncodeToString(sum[:]); got != e.SHA256 {
		return nil, fmt.Errorf("the entry %q was changed: its SHA-256 is %s, the manifest says %q", e.File, got, e.SHA256)
	}
	return text, nil
}

// npyHeader is an upper bound on the header size of a .npy file with a plain dtype.
const npyHeader = 64 << 10

// columns reads the data, several arrays at a time.
func (a archive) columns(list []column) ([]model.Column, error) {
	sizes, total := make([]int64, len(list)), int64(0)
	for i := range list {
		dtype, n, err := list[i].layout()
		if err != nil {
			return nil, err
		}
		sizes[i] = int64(n) * int64(dtype.Size())
		if total += sizes[i]; total > maxData {
			return nil, fmt.Errorf("the data exceed the limit of %d bytes", int64(maxData))
		}
	}
	threads := runtime.GOMAXPROCS(0)
	if !datafile.Fits(total, 0) { // read must then see what the earlier arrays have left
		threads = 1
	}
	out := slices.Grow([]model.Column(nil), len(list))[:len(list)]
	err := concurrent.For(threads, len(list), func(_, i int) (err error) {
		out[i], err = a.column(&list[i], sizes[i])
		return err
	})
	return out, err
}

// npyTypes are NumPy's names of the types for which every bit pattern in a file is an element of a column.
var npyTypes = map[tensor.DType]string{tensor.F64: "<f8", tensor.F32: "<f4", tensor.I64: "<i8", tensor.I32: "<i4", tensor.U32: "<u4"}

// column reads an array whose elements take size bytes. It converts them only if the file has another type or order.
func (a archive) column(c *column, size int64) (model.Column, error) {
	text, err := a.readVerified(c.entry, size+npyHeader)
	if err != nil {
		return model.Column{}, fmt.Errorf("data %q: %w", c.Name, err)
	}
	dtype := tensor.ParseDType(c.DType)
	if elements := columnar.NPYElements(text, npyTypes[dtype], c.Shape); elements != nil {
		return model.Column{Name: c.Name, DType: dtype, Shape: slices.Clone(c.Shape), Bytes: elements}, nil
	}
	parsed, err := datafile.Parse(c.File, text)
	if err != nil {
		return model.Column{}, fmt.Errorf("data %q: %w", c.Name, err)
	}
	return Encode(model.ColumnInfo{Name: c.Name, DType: c.DType, Shape: c.Shape}, &parsed[0])
}

// Encode converts an array read from a file to the column that a manifest describes. Shape and type must match.
func Encode(c model.ColumnInfo, x *datafile.Column) (model.Column, error) {
	dtype := tensor.ParseDType(c.DType)
	if !slices.Equal(x.Shape, c.Shape) || (x.F64 != nil) != dtype.IsFloat() || (x.Bool != nil) != (dtype == tensor.Bool) {
		return model.Column{}, fmt.Errorf("data %q: %s of shape %v, the manifest says %s", c.Name, x.Kind(), x.Shape,
			tensor.FormatShape(dtype, c.Shape))
	}
	a := tensor.NewArray(dtype, c.Shape)
	for i := range a.Bits {
		switch {
		case x.F64 != nil:
			a.Bits[i] = tensor.EncodeFloat(dtype, x.F64[i])
		case x.Bool != nil && x.Bool[i]:
			a.Bits[i] = 1
		case x.I64 != nil && dtype.Size() == 8:
			a.Bits[i] = uint64(x.I64[i])
		case x.I64 != nil:
			a.Bits[i] = uint64(uint32(x.I64[i]))
			if back := int64(int32(a.Bits[i])); dtype == tensor.I32 && back != x.I64[i] ||
				dtype == tensor.U32 && int64(a.Bits[i]) != x.I64[i] {
				return model.Column{}, fmt.Errorf("data %q: %d does not fit %s", c.Name, x.I64[i], dtype)
			}
		}
	}
	return model.ColumnOf(c.Name, a), nil
}

// programs reads the required and the optional programs.
func (a archive) programs(m *manifest, p *model.Imported) error {
	known := map[string]bool{}
	for _, f := range []struct {
		name     string
		to       **tensor.Func
		optional bool
	}{
		{"log_density", &p.LogDensity, false}, {"constrain", &p.Constrain, false},
		{"unconstrain", &p.Unconstrain, true}, {"site_log_density", &p.SiteLogDensity, true},
		{"predictive", &p.Predictive, true}, {"prior", &p.Prior, true}, {"data_check", &p.DataCheck, true},
		{"start", &p.Start, true}, {"black_box", &p.BlackBox, true}, {"conditional", &p.Conditional, true},
		{"guide_start", &p.Guide.Start, true}, {"guide_draw", &p.Guide.Draw, true}, {"guide_gradient", &p.Guide.Gradient, true},
		{"guide_bound", &p.Guide.Bound, true}, {"minibatch_log_density", &p.Guide.Annealed, true},
	} {
		known[f.name] = true
		from, ok := m.Programs[f.name]
		if !ok && f.optional {
			continue
		}
		if !ok {
			return fmt.Errorf("%s names no program %q: the file is incomplete", manifestName, f.name)
		}
		var err error
		if *f.to, err = a.program(from); err != nil {
			return fmt.Errorf("program %s: %w", f.name, err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.Programs)) {
		if !known[name] {
			return fmt.Errorf("%s names the program %q, which this drey does not know: get a newer drey", manifestName,
				name)
		}
	}
	return nil
}

func (a archive) program(from program) (*tensor.Func, error) {
	text, err := a.readVerified(from.entry, maxProgram)
	if err != nil {
		return nil, err
	}
	resized, err := from.resized(text)
	if err != nil {
		return nil, err
	}
	f, err := stablehlo.Parse(resized)
	if err != nil {
		return nil, err
	}
	if len(from.Outputs) != len(f.Out) {
		return nil, fmt.Errorf("%d results, the manifest names %d", len(f.Out), len(from.Outputs))
	}
	out := *f
	out.Out = slices.Clone(f.Out)
	for i, name := range from.Outputs {
		out.Out[i].Name = name
	}
	return &out, nil
}
