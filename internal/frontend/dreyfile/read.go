package dreyfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/pkg/model"
)

// Extension is the file name extension of program files.
const Extension = ".drey"

// Named reports whether a command-line argument is the path of a program file.
func Named(word string) bool { return strings.EqualFold(filepath.Ext(word), Extension) }

// Size limits in bytes. They are far above what models need, and keep a corrupt or hostile file from exhausting memory.
// The arrays, whose sizes the manifest declares, must fit in the 4 GiB that a wasm module can address.
const (
	maxFile     = 4 << 30
	maxManifest = 16 << 20
	maxProgram  = 256 << 20
	maxData     = 4 << 30
)

// File is a program file.
type File struct {
	Model   *model.Model
	Content []byte // the file's bytes, so that a run can store a copy
}

// Read reads a program file. Errors name the file and what is wrong with it.
func Read(path string) (*File, error) {
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s: no such file", path)
	case err == nil && info.IsDir():
		return nil, fmt.Errorf("%s is a directory, want a program file", path)
	case err == nil && info.Size() > maxFile:
		return nil, fmt.Errorf("%s has %d bytes: a program file has at most %d", path, info.Size(), int64(maxFile))
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%s can't be read: %w", path, errors.Unwrap(err))
	}
	m, err := Parse(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &File{m, content}, nil
}
