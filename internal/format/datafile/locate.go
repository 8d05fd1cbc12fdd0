package datafile

// This file finds the files that a path, a folder or a pattern names, on this machine or in object storage.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/lakehouse"
	"github.com/drey-sampler/drey/internal/format/objectstore"
)

// storage is the local file system, or a listing of object storage.
type storage interface {
	lakehouse.Storage
	// selection returns the files that a path names, in any order. A single file need not exist.
	selection(path string) (lakehouse.Selection, error)
	// glob returns what matches a pattern, in lexical order.
	glob(pattern string) ([]string, error)
}

func (o Options) storageOf(path string) storage {
	if objectstore.IsURL(path) {
		return newListing(cmp.Or(o.Context, context.Background()))
	}
	return localStorage{}
}

// locate returns the files with the current rows of a folder or a pattern, in natural order, and the options with which to
// read them. For a single file it returns no files.
func (o Options) locate(path string) (_ Options, _ []string, err error) {
	if o.Spool != nil {
		return o, nil, nil
	}
	p := o.Pinned
	if p == nil {
		if p, err = o.find(path); err != nil {
			return o, nil, err
		}
	}
	o.listing, o.versions = p.listing, p.Versions
	return o, slices.Clone(p.parts), nil
}

// find lists the files of a path. It leaves Pinned.Files to Pin.
func (o Options) find(path string) (_ *Pinned, err error) {
	if o.Listed != nil {
		p := &Pinned{Versions: o.Listed.Versions, listing: newListing(cmp.Or(o.Context, context.Background()))}
		if files := p.listing.add(o.Listed.Files...); o.Listed.Split {
			p.parts = files
		}
		return p, nil
	}
	s := o.storageOf(path)
	o.listing, _ = s.(*listing)
	defer o.listing.watch()(&err)
	selected, err := s.selection(path)
	if err == nil && selected.Kind != lakehouse.File {
		if selected.Files = slices.DeleteFunc(selected.Files, o.isPlaceholder); len(selected.Files) == 0 {
			err = noFiles(path, "all its files are empty")
		}
	}
	p := &Pinned{listing: o.listing}
	hasVanished := errors.Is(err, fs.ErrNotExist) && selected.Kind != lakehouse.File // as VACUUM removes empty folders
	if errors.As(err, new(notATable)) || hasVanished {
		p.parts, p.Versions, err = lakehouse.Unlisted(s, selected, naturalOrder, err)
		if o.Unchecked {
			p.Versions = nil
		}
		return p, err
	}
	if err != nil {
		return nil, err
	}
	p.parts = selected.Files
	slices.SortFunc(p.parts, naturalOrder)
	switch {
	case !o.Unchecked:
		p.parts, p.Versions, err = lakehouse.Current(s, selected, naturalOrder)
	case selected.Kind != lakehouse.File:
		p.parts, err = lakehouse.AsInEarlierRuns(s, p.parts)
	}
	if selected.Kind == lakehouse.File {
		p.parts = nil
	}
	return p, err
}

// anyScheme matches the start of a URL. One letter would be a drive of Windows.
var anyScheme = regexp.MustCompile(`^([a-zA-Z][a-zA-Z0-9+.:-]+)://`)

// sameStorage gives drey's spelling of the schemes that other tools have for a storage that it reads.
var sameStorage = map[string]string{"s3": "s3://", "s3a": "s3://", "s3n": "s3://", "gs": "gs://", "gcs": "gs://", "file": "a plain path"}

// checkScheme returns an error if a local path is a URL. The error leaves out the rest, which may hold a password or a token.
func checkScheme(path string) error {
	match := anyScheme.FindStringSubmatch(path)
	if match == nil {
		return nil
	}
	if spelling := sameStorage[strings.ToLower(match[1])]; spelling != "" {
		return fmt.Errorf("%s…: write %s instead", match[0], spelling)
	}
	return fmt.Errorf("%s…: drey reads only local files, s3:// and gs://. %s", match[0], lakehouse.StreamAdvice)
}

// notATable is the error for a folder or a pattern that gives no files, or gives other folders than partitions.
type notATable struct{ error }

func noFiles(path, why string) error {
	return notATable{error: fmt.Errorf("%s: %s", path, why)}
}

func strayFolder(path, name string) error {
	return notATable{error: fmt.Errorf("%s: holds the folder %s: a folder of data has nothing but the parts of one table, or folders such as year=2024 with them. To read all files below it, end the path with /**, in quotes", path, name)}
}

// withPartitions returns the files that list finds in a folder, given which names to skip. A column's name may begin with
// an underscore, so folders such as _g=a count if there is nothing else. Beside other files they are taken for metadata.
func withPartitions(list func(skips func(name string) bool) ([]string, error)) ([]string, error) {
	if files, err := list(lakehouse.IsHidden); err != nil || len(files) > 0 {
		return files, err
	}
	return list(func(name string) bool {
		isPartition := strings.HasPrefix(name, "_") && lakehouse.IsPartition(name)
		return lakehouse.IsHidden(name) && !isPartition
	})
}

func naturalOrder(a, b string) int { return strings.Compare(sortKey(a), sortKey(b)) }

// sortKey pads the numbers in a name to 20 digits, so that part-10 sorts after part-2.
func sortKey(name string) string {
	var b strings.Builder
	for name != "" {
		rest := strings.TrimLeft(name, "0123456789")
		if digits := name[:len(name)-len(rest)]; digits != "" {
			b.WriteString(strings.Repeat("0", max(0, 20-len(digits))) + digits)
		}
		text := rest
		if i := strings.IndexAny(rest, "0123456789"); i >= 0 {
			text = rest[:i]
		}
		b.WriteString(text)
		name = rest[len(text):]
	}
	return b.String()
}
