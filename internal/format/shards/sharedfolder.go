package shards

// This file lets workers read data files in a shared folder. A submitter must not be able to name any file on a worker's
// disk, so it shows that the folder is shared by creating an empty marker in it, whose name is the digest of the list of files.

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/objectstore"
)

// Share returns the source of local files in a folder that workers mount at the same absolute path. It returns nil if
// some file is outside it.
func Share(files *datafile.Objects, folder string) (*Source, error) {
	s := &Source{Objects: files, Folder: folder}
	if s.checkInside() != nil {
		return nil, nil
	}
	if _, err := os.Stat(s.marker()); err == nil { // it may be another user's
		return s, nil
	}
	return s, os.WriteFile(s.marker(), nil, 0o644)
}

func (s *Source) marker() string {
	h := sha256.New()
	for _, f := range s.Objects.Files {
		fmt.Fprintf(h, "%q\n", f.URL)
	}
	return filepath.Join(s.Folder, fmt.Sprintf(".drey-shared-%x", h.Sum(nil)))
}

// checkShared returns an error if the source has local files that did not pass through Share.
func (s *Source) checkShared() error {
	if !slices.ContainsFunc(s.Objects.Files, func(o objectstore.Object) bool { return !objectstore.IsURL(o.URL) }) {
		return nil
	}
	if !filepath.IsAbs(s.Folder) {
		return errors.New("the run names local files, but no shared folder")
	}
	if _, err := os.Stat(s.marker()); err != nil {
		return err
	}
	return s.checkInside()
}

// checkInside returns an error unless all files are in the folder, with symbolic links resolved.
func (s *Source) checkInside() error {
	root, err := filepath.EvalSymlinks(s.Folder)
	if err != nil {
		return err
	}
	for _, f := range s.Objects.Files {
		path, err := filepath.EvalSymlinks(f.URL)
		if errors.Is(err, fs.ErrNotExist) {
			return replaced(f)
		}
		if err != nil {
			return err
		}
		if within, err := filepath.Rel(root, path); err != nil || !filepath.IsLocal(within) {
			return fmt.Errorf("%s is outside the shared folder %s", f.URL, s.Folder)
		}
	}
	return nil
}
