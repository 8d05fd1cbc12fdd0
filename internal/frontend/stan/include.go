package stan

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Includes finds the files that a program includes.
type Includes struct {
	Dirs  []string // the include paths, in order
	Found []string // the files that have been read
}

// Read returns the text of an included file. As in stanc, the name is appended to each include path even if it begins
// with a slash, which is how R packages write it: #include /pre/license.stan. Failing that, it may be an absolute path.
func (in *Includes) Read(name string) (string, error) {
	var files []string
	for _, dir := range in.Dirs {
		files = append(files, filepath.Join(dir, name))
	}
	if filepath.IsAbs(name) {
		files = append(files, name)
	}
	problem := fmt.Errorf("there is no file %s", strings.Join(slices.Compact(slices.Clone(files)), " or "))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			in.Found = append(in.Found, file)
			return string(text), nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			problem = err
		}
	}
	return "", problem
}
