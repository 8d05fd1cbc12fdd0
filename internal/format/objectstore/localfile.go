package objectstore

// This file treats a file in a shared folder as an object, whose URL is its path and whose ETag is its modification time.

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"strconv"
)

// OfFile returns the current version of a local file.
func OfFile(path string) (Object, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Object{}, err
	}
	return fileVersion(path, info), nil
}

// fileVersion uses whole seconds, since the clients of a network file system may round the time differently.
func fileVersion(path string, info fs.FileInfo) Object {
	return Object{URL: path, Size: info.Size(), ETag: strconv.FormatInt(info.ModTime().Unix(), 10)}
}

// Current returns the version that an object has now.
func (o Object) Current(ctx context.Context) (Object, error) {
	if !IsURL(o.URL) {
		return OfFile(o.URL)
	}
	return Stat(ctx, o.URL)
}

func (o Object) readFile(offset, length int64, w io.Writer) (err error) {
	f, err := os.Open(o.URL)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if fileVersion(o.URL, info) != o {
		return &Error{URL: o.URL, Err: ErrChanged}
	}
	_, err = io.CopyN(w, io.NewSectionReader(f, offset, length), length)
	return err
}
