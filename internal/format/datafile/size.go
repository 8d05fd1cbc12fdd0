package datafile

import (
	"bytes"
	"errors"
	"io"
	"slices"

	"github.com/drey-sampler/drey/internal/format/bound"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/format/datafile/delimited"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
)

// Size estimates the size in memory of the data at path. It reads only footers, and the first lines of text.
func (o Options) Size(path string) (int64, error) { return o.size(path, true) }

// MinSize is Size, but counts text at its size on disk. It decides whether data are too large to read at once.
func (o Options) MinSize(path string) (int64, error) { return o.size(path, false) }

func (o Options) size(path string, parsed bool) (_ int64, err error) {
	if path == Stdin {
		return 0, nil
	}
	o, paths, err := o.filesAt(path)
	if err != nil {
		return 0, err
	}
	defer o.listing.watch()(&err)
	footers, err := o.footers(paths)
	if err != nil {
		return 0, err
	}
	return o.sizeOf(paths, footers, o.layoutOf(paths, true), parsed), nil
}

// sizeOf is Size for files with the given footers, or MinSize unless parsed is set.
func (o Options) sizeOf(paths []string, footers []*columnar.ParquetFile, l layout, parsed bool) (size int64) {
	folders, _ := o.split(l.folders.columns.Names())
	growth := 0.0 // of the first text file
	for i, path := range paths {
		if f := footers[i]; f != nil {
			used := slices.DeleteFunc(l.schemas[i].sources(f.Names()), func(s source) bool { return o.Uses != nil && !o.Uses(s.Name) })
			stored := storedNames(used)
			constants := len(folders) + len(used) - len(stored)
			size = limit.AddSizes(size, f.Size(f.Groups, stored))
			size = limit.AddSizes(size, limit.ValueBytes*int64(constants)*int64(f.RowsBefore(len(f.Groups))))
			continue
		}
		onDisk, mode, err := o.stat(path)
		if err != nil || !mode.IsRegular() {
			continue // reading reports the error
		}
		if kind, err := o.formatByName(path); parsed && err == nil && kind.text && !kind.zipped {
			if growth == 0 {
				growth = o.textGrowth(path)
			}
			onDisk = int64(growth * float64(onDisk))
		}
		size = limit.AddSizes(size, onDisk)
	}
	return size
}

// checkWhole returns an error if a file of the given size and format is beyond the limits, before it is loaded whole.
func (o Options) checkWhole(path string, size int64, k fileFormat) error {
	if err := limit.CheckSize(path, size); err != nil {
		return err
	}
	inBucket := o.listing != nil // it would be downloaded twice
	if size <= bound.Row || k.zipped || k.syntax == limit.Binary || inBucket {
		return nil
	}
	err := limit.CheckRows(path, io.NewSectionReader(o.readerAt(path), 0, size), k.syntax)
	if !errors.As(err, new(limit.Overrun)) {
		return nil // loading reports other errors
	}
	return err
}

// textGrowth estimates the size in memory of a text table over its size on disk, from its first lines. A cell such as
// "0," grows fourfold. The result is at least 1, because the text may be held too.
func (o Options) textGrowth(path string) float64 {
	head := make([]byte, 1<<16)
	n, _ := o.readerAt(path).ReadAt(head, 0) // reading reports the error
	count := func(r rune) int { return bytes.Count(head[:n], []byte(string(r))) }
	between := 0
	for _, s := range delimited.Separators {
		between = max(between, count(s))
	}
	cells := between + count('\n')
	return max(1, float64(limit.ValueBytes*cells)/float64(max(1, n)))
}
