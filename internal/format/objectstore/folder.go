package objectstore

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// Object stores cannot rename, and change only one object at a time. A folder is therefore changed under a journal, an
// object that exists from the start of a change to its end. A change that must not damage what is there first uploads
// its files to a staging folder and then names them in the journal, which commits it: this is redo logging. Only then
// does it write them in place, where other programs look for them.

// The names that this package keeps for itself in a folder.
const (
	internalPrefix = ".drey-upload"
	journalName    = internalPrefix + ".json"
)

// journal describes a change in progress.
type journal struct {
	Owner   string   `json:"owner"`
	Staging string   `json:"staging,omitempty"` // the subfolder with Write and Last; "" if they are not staged
	Write   []string `json:"write,omitempty"`
	Last    []string `json:"last,omitempty"`
	Remove  []string `json:"remove,omitempty"`
}

// Folder is a snapshot of the objects below a URL.
type Folder struct {
	URL string
	// Files holds the objects by their slash-separated names in the folder, including those of a committed change that
	// is not yet in place.
	Files map[string]Object

	journal *journal // nil unless a change is in progress or was interrupted
	staged  []string // URLs of staged objects, committed or not
}

// ReadFolder lists a folder. One that does not exist is empty.
func ReadFolder(ctx context.Context, url string) (*Folder, error) {
	for attempt := 1; ; attempt++ {
		all, err := List(ctx, Join(url, ""))
		if err != nil {
			return nil, err
		}
		f, err := newFolder(ctx, strings.TrimSuffix(url, "/"), all)
		if !superseded(err) || attempt == listAttempts {
			return f, err
		}
	}
}

// listAttempts is how often a folder is listed before ReadFolder gives up on one that keeps changing.
const listAttempts = 5

// superseded reports whether an error of newFolder means that a change has begun or ended since the listing.
func superseded(err error) bool { return errors.Is(err, ErrChanged) || errors.Is(err, fs.ErrNotExist) }

// Subfolders returns the folders directly within f, in order.
func (f *Folder) Subfolders(ctx context.Context) (out []*Folder, err error) {
	within := map[string][]Object{}
	for name, o := range f.Files {
		if sub, _, ok := strings.Cut(name, "/"); ok {
			within[sub] = append(within[sub], o)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(within)) {
		sub, err := newFolder(ctx, Join(f.URL, name), within[name])
		if superseded(err) {
			sub, err = ReadFolder(ctx, Join(f.URL, name))
		}
		if err != nil {
			return nil, err
		}
		out = append(out, sub)
	}
	return out, nil
}

func newFolder(ctx context.Context, url string, objects []Object) (*Folder, error) {
	f, own := &Folder{URL: url, Files: map[string]Object{}}, map[string]Object{}
	for _, o := range objects {
		name := strings.TrimPrefix(o.URL, url+"/")
		if !strings.HasPrefix(name, internalPrefix) {
			f.Files[name] = o
		} else if own[name] = o; name != journalName {
			f.staged = append(f.staged, o.URL)
		}
	}
	o, ok := own[journalName]
	if !ok {
		return f, nil
	}
	text, err := o.ReadAll(ctx)
	if err != nil {
		return nil, err
	}
	f.journal = &journal{}
	if err := json.Unmarshal(text, f.journal); err != nil {
		return nil, fmt.Errorf("%s: %w", o.URL, err)
	}
	return f, f.redo(own)
}

// redo applies a committed change to the snapshot.
func (f *Folder) redo(own map[string]Object) error {
	j := f.journal
	if j.Staging == "" {
		return nil
	}
	for _, name := range j.Remove {
		delete(f.Files, name)
	}
	for _, name := range slices.Concat(j.Write, j.Last) {
		o, ok := own[j.Staging+"/"+name]
		if !ok {
			return fmt.Errorf("%s: %w", Join(f.URL, j.Staging+"/"+name), ErrChanged)
		}
		f.Files[name] = o
	}
	return nil
}

// Unfinished reports whether a change is in progress or was interrupted, and returns its Owner.
func (f *Folder) Unfinished() (owner string, ok bool) {
	if f.journal == nil {
		return "", false
	}
	return f.journal.Owner, true
}

// Change is a change to a folder. Its names are slash-separated, and relative to Dir and to the folder.
type Change struct {
	Dir    string // the local directory with the files to write
	Owner  string // identifies the content, so that its writer can recognise an interrupted change
	Write  []string
	Remove []string
	// Last are further files to write: those whose presence tells readers that the rest is there. They are deleted
	// first, and written last, in this order.
	Last []string
	// Atomic makes ReadFolder return either the old files or the new ones, whenever the change is interrupted. The files
	// are then uploaded twice.
	Atomic bool
}

// Apply makes a change. If another one has started since the snapshot, the error matches fs.ErrExist.
func (f *Folder) Apply(ctx context.Context, c Change) error {
	if j := f.journal; j != nil && j.Staging != "" { // the next journal would hide what this one has committed
		if err := f.place(ctx, j, f.copyStaged); err != nil {
			return err
		}
	}
	upload := func(ctx context.Context, name, to string) error {
		return Upload(ctx, filepath.Join(c.Dir, filepath.FromSlash(name)), Join(f.URL, to))
	}
	j, staged := &journal{Owner: c.Owner, Write: c.Write, Last: c.Last, Remove: c.Remove}, slices.Clone(f.staged)
	if c.Atomic {
		j.Staging = internalPrefix + "-" + rand.Text()
		names := slices.Concat(c.Write, c.Last)
		err := Each(ctx, names, func(ctx context.Context, name string) error { return upload(ctx, name, j.Staging+"/"+name) })
		if err != nil {
			return err
		}
		for _, name := range names {
			staged = append(staged, Join(f.URL, j.Staging+"/"+name))
		}
		if err := f.requireCurrent(ctx, c.Last); err != nil {
			return errors.Join(err, Each(ctx, staged[len(f.staged):], Delete))
		}
	}
	if err := f.begin(ctx, j); err != nil {
		return err
	}
	if err := f.place(ctx, j, func(ctx context.Context, name string) error { return upload(ctx, name, name) }); err != nil {
		return err
	}
	if err := Delete(ctx, Join(f.URL, journalName)); err != nil {
		return err
	}
	return Each(ctx, staged, Delete)
}

// requireCurrent fails if another change has replaced one of the named files since the snapshot. Staging may take
// minutes, in which such a change can begin and end.
func (f *Folder) requireCurrent(ctx context.Context, names []string) error {
	for _, name := range names {
		was, ok := f.Files[name]
		if !ok || f.journal != nil { // Apply itself has then rewritten the files
			continue
		}
		now, err := Stat(ctx, was.URL)
		if errors.Is(err, fs.ErrNotExist) || err == nil && now != was {
			return fmt.Errorf("%s was changed by another process meanwhile: %w", f.URL, fs.ErrExist)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// begin writes a journal. Unless it replaces a known one, the write is conditional, which excludes other writers.
func (f *Folder) begin(ctx context.Context, j *journal) error {
	text, err := json.Marshal(j)
	if err != nil {
		return err
	}
	url := Join(f.URL, journalName)
	err = write(ctx, url, bytes.NewReader(text), int64(len(text)), f.journal == nil)
	if !errors.Is(err, fs.ErrExist) {
		return err
	}
	if o, err := Stat(ctx, url); err == nil { // a repeated request may have met its own first attempt
		if found, err := o.ReadAll(ctx); err == nil && bytes.Equal(found, text) {
			return nil
		}
	}
	return fmt.Errorf("%s is being written by another process: %w", f.URL, fs.ErrExist)
}

// place makes a change in place. put writes one file.
func (f *Folder) place(ctx context.Context, j *journal, put func(ctx context.Context, name string) error) error {
	remove := func(ctx context.Context, name string) error { return Delete(ctx, Join(f.URL, name)) }
	for _, name := range slices.Backward(j.Last) {
		if _, there := f.Files[name]; there {
			if err := remove(ctx, name); err != nil {
				return err
			}
		}
	}
	if err := Each(ctx, j.Remove, remove); err != nil {
		return err
	}
	if err := Each(ctx, j.Write, put); err != nil {
		return err
	}
	for _, name := range j.Last {
		if err := put(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// copyStaged writes a staged file in place.
func (f *Folder) copyStaged(ctx context.Context, name string) error {
	o := f.Files[name]
	return WriteFile(ctx, Join(f.URL, name), func(w io.Writer) error { return o.read(ctx, 0, o.Size, w) })
}

// Remove deletes the named files. The first is deleted before the others, under a journal, so that what an interrupted
// call leaves is Unfinished.
func (f *Folder) Remove(ctx context.Context, names []string) error {
	if j := f.journal; j != nil && j.Staging != "" {
		names = append(slices.Clone(names), j.Remove...)
	}
	if err := f.begin(ctx, &journal{}); err != nil {
		return err
	}
	urls := make([]string, len(names))
	for i, name := range names {
		urls[i] = Join(f.URL, name)
	}
	first := min(1, len(urls))
	for _, some := range [][]string{urls[:first], urls[first:], f.staged, {Join(f.URL, journalName)}} {
		if err := Each(ctx, some, Delete); err != nil {
			return err
		}
	}
	return nil
}
