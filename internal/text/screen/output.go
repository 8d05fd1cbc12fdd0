package screen

import (
	"errors"
	"io/fs"
	"os"
	"slices"
)

// TakesEscapes reports whether a terminal interprets escape sequences. It first asks a Windows console to do so.
func TakesEscapes(terminal *os.File) bool {
	return os.Getenv("TERM") != "dumb" && enableEscapes(terminal)
}

// NoReader reports whether an error comes from writing to f after the reader of that pipe has closed it.
func NoReader(err error, f *os.File) bool {
	var file *fs.PathError
	return errors.As(err, &file) && file.Path == f.Name() && slices.Contains(brokenPipe, file.Err)
}
