package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// sweep deletes the files that a catalog supersedes and those left by an unfinished consolidation: indexes, with their
// segments, whose blocks are all in the catalog or in no lineage, and tables and states files that the catalog does not
// name. If alone is set, no segment is being written, so segments without an index are deleted too. Failed deletions
// are retried when the run is next opened.
func (b *BlockWriter) sweep(c *catalog, alone bool) error {
	fsys, dir, run := b.w.fsys, b.w.dir, b.w.Run()
	if err := fsys.SyncDir(dir); err != nil { // so that the catalog is durable
		return diskError(dir, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	named, indexes := c.names(), map[int]bool{}
	var segs []int
	for _, e := range entries {
		name := e.Name()
		if gathered(strings.TrimSuffix(name, tempSuffix)) && !named[name] {
			_ = fsys.Remove(filepath.Join(dir, name))
		}
		if n, ok := numbered(name, indexName); ok {
			indexes[n] = true
		}
		if n, ok := numbered(name, segmentName); ok {
			segs = append(segs, n)
		}
	}
	heads, has := c.heads(), map[[32]byte]bool{}
	for i := range c.blocks {
		has[c.blocks[i].digest] = true
	}
	for n := range indexes {
		records, err := b.indexes.read(dir, &run, n)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		done := true
		for i := range records {
			done = done && (has[records[i].digest] || records[i].index < heads[records[i].pack])
		}
		if done && fsys.Remove(filepath.Join(dir, indexName(n))) == nil {
			_ = fsys.Remove(filepath.Join(dir, segmentName(n))) // absent if no draws were kept
		}
	}
	for _, n := range segs {
		if alone && !indexes[n] {
			_ = fsys.Remove(filepath.Join(dir, segmentName(n)))
		}
	}
	return nil
}
