package source

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// PartsModel builds a model on data of which only a part is in memory at a time.
type PartsModel func(model.Parts) (*model.Model, error)

var errNoParts = errors.New("its format cannot be read in parts: convert it to Parquet")

// bindOutOfCore returns a model whose data do not fit in memory. memory limits the rows that are held, in bytes; 0 means
// the free memory.
func bindOutOfCore(build PartsModel, path string, how datafile.Options, memory int64, passes Passes) (modeldata.Model, error) {
	ref := referenceTo(path, how)
	rules := ref.options(how.Context)
	rules.Pinned, rules.Spool = how.Pinned, how.Spool
	rules.AllowUnmarked = how.AllowUnmarked
	var table model.Parts
	m, err := ref.bind(rules, func(parts model.Parts) (*model.Model, error) {
		table = parts
		return build(parts)
	}, memory, passes)
	if err != nil {
		return m, err
	}
	first := max(slices.IndexFunc(table.Rows(), func(rows int) bool { return rows > 0 }), 0) // a number format shows in any rows
	err = m.RecordKeyDecimals(func() (model.Data, error) { return table.Part(first, nil) })
	return m, err
}

// reopenOutOfCore returns the model of the run in dir, with the files that the run recorded.
func reopenOutOfCore(ctx context.Context, build PartsModel, dir string) (modeldata.Model, error) {
	ref, err := readReference(dir, store.DataFilesFile)
	if err != nil {
		return modeldata.Model{}, err
	}
	files, err := ref.reopen(ctx, dir)
	if err != nil {
		return modeldata.Model{}, err
	}
	m, err := ref.bind(files.Options, build, 0, Passes{})
	switch {
	case err != nil && ref.Spooled:
		return m, damagedSpool(err)
	case err != nil && files.Changed != "":
		return m, fmt.Errorf("%s since the fit: %w", files.Changed, err)
	case err != nil:
		return m, fmt.Errorf("the run's data must stay at their original path: %w", err)
	}
	m.ChangedFiles = files.Changed
	return m, nil
}

// bind opens the files, which how has pinned.
func (ref dataReference) bind(how datafile.Options, build PartsModel, memory int64, passes Passes) (modeldata.Model, error) {
	if how.Spool != nil {
		ref.Path = how.Spool.Name()
	}
	table, err := how.Open(ref.Path)
	if errors.Is(err, datafile.ErrWhole) {
		err = fmt.Errorf("%s: does not fit in memory, and %w", ref.Path, errNoParts)
	}
	if err != nil {
		return modeldata.Model{}, err
	}
	parts := shards.PartsOf(table)
	switch ref.Order {
	case "":
		parts = shards.Bytewise(parts)
	case naturalOrder:
		parts = shards.Undeclared(parts)
	}
	if !ref.WholeColumns {
		parts = shards.ByPart(parts)
	}
	origin, err := ref.document()
	if err != nil {
		return modeldata.Model{}, err
	}
	files, err := passes.source(table, ref.Path, how)
	if err != nil {
		return modeldata.Model{}, err
	}
	if files == nil && how.Spool == nil {
		passes.noteUnshared(origin.Source)
	}
	m, err := build(passes.surveyor(parts, files))
	if err != nil {
		return modeldata.Model{}, err
	}
	out, err := modeldata.OutOfCore(m, parts, datafile.Room(memory), origin)
	if err == nil {
		out.Rows.Spool = how.Spool
	}
	if err == nil && files != nil {
		files.Encoding = m.PartEncoding()
		out.Rows.SetSource(files)
	}
	out.Table = &store.TableSize{Files: table.Files()}
	for _, rows := range table.Rows() {
		out.Table.Rows += rows
	}
	return out, err
}
