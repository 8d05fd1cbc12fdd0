package job

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Rows that don't fit in memory travel as objects of their own, a bundle of shards each. They stand among the manifest's columns, after those that
// the program takes, so that coordinators of any version keep and remove them as they do with other data.

// tableOf describes a table in a program object; nil is none.
func tableOf(t shards.Table) (out []bundle.ColumnInfo) {
	if t == nil {
		return nil
	}
	for _, c := range t.Columns() {
		out = append(out, bundle.ColumnInfo{Name: c.Name, DType: c.DType.String(), Shape: c.Shape})
	}
	return out
}

// tableIn returns what tableOf and folderOf have put into a program object.
func tableIn(text []byte) ([]bundle.ColumnInfo, *folder, error) {
	var o struct {
		Table  []bundle.ColumnInfo `json:"table"`
		Folder *folder             `json:"folder"`
	}
	return o.Table, o.Folder, json.Unmarshal(text, &o)
}

// putRows has the bundles of a table stored.
func putRows(ctx context.Context, t shards.Table, store func(data []byte) (transport.Object, error)) (out []transport.Object, err error) {
	for i := range shards.Bundles(t) {
		data, err := shards.Pack(ctx, t, i)
		if err != nil {
			return nil, err
		}
		o, err := store(data)
		if err != nil {
			return nil, fmt.Errorf("rows of the data: %w", err)
		}
		out = append(out, o)
	}
	return out, nil
}

// putBundle stores a bundle as an object, unless it is there.
func putBundle(ctx context.Context, inputs transport.Objects, data []byte) (transport.Object, error) {
	o := transport.Object{Digest: sha256.Sum256(data), Size: uint64(len(data))}
	if !transport.Lacks(ctx, inputs, o) {
		return o, nil
	}
	return put(ctx, inputs, data)
}

// getRows returns a table whose bundles are objects.
func getRows(inputs transport.Objects, info []bundle.ColumnInfo, at []transport.Object) (shards.Table, error) {
	return fetched(info, len(at), func(ctx context.Context, i int) ([]byte, error) { return get(ctx, inputs, at[i], maxColumn) })
}

// fetched returns a table of so many bundles. They are fetched when somebody reads them, and kept on disk.
func fetched(info []bundle.ColumnInfo, bundles int, fetch func(ctx context.Context, i int) ([]byte, error)) (shards.Table, error) {
	columns := make([]dataset.Column, len(info))
	for i, c := range info {
		columns[i] = dataset.Column{Name: c.Name, DType: tensor.ParseDType(c.DType), Shape: c.Shape}
		if columns[i].DType == tensor.Invalid {
			return nil, fmt.Errorf("rows of the data: column %q has the type %q", c.Name, c.DType)
		}
	}
	dir, err := shards.Scratch()
	if err != nil {
		return nil, err
	}
	t, err := shards.Fetch(columns, dir, func(ctx context.Context, i int) ([]byte, error) { return patient(ctx, i, fetch) })
	if err != nil {
		return nil, err
	}
	if want := shards.Bundles(t); want != bundles {
		return nil, errors.Join(fmt.Errorf("rows of the data in %d parts, want %d", bundles, want), t.Close())
	}
	t.Hold(datafile.Room(0) / 2)
	return t, nil
}

// Limit says how much memory the rows may take that are read part by part, in bytes; 0 is what is free.
func (j *Job) Limit(memory int64) {
	if t, ok := j.Config.Rows.(*shards.Fetched); ok {
		t.Hold(datafile.Room(memory) / 2)
	}
}

// Close removes the rows that Get's job has on disk.
func (j *Job) Close() error {
	if t, ok := j.Config.Rows.(*shards.Fetched); ok {
		return t.Close()
	}
	return nil
}

// How long an object is asked for again: chains wait meanwhile, and the cluster's servers may be on their way back.
const (
	patience = 2 * time.Minute
	pause    = time.Second
)

// patient fetches a bundle of a run that has begun.
func patient(ctx context.Context, i int, fetch func(ctx context.Context, i int) ([]byte, error)) ([]byte, error) {
	for tries := 0; ; tries++ {
		data, err := fetch(ctx, i)
		if err == nil || transport.KindOf(err) == transport.Invalid || tries > int(patience/pause) {
			return data, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}
