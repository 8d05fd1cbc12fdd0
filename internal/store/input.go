package store

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
)

// Keep adds a copy of an input that the run does not have yet, and lists it in run.json once it is durable. Blocks may
// be written concurrently.
func (b *BlockWriter) Keep(in Input, write func(io.Writer) error) error {
	if !inputName(in.Name) {
		return fmt.Errorf("%q is not a valid name for a stored input: use one of %v", in.Name, inputNames)
	}
	err := atomicFile(b.w.fsys, filepath.Join(b.w.dir, in.Name), write)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return fmt.Errorf("%s was closed before %s was stored", b.w.dir, in.Name)
	}
	if err != nil {
		return err
	}
	return b.w.Update(func(r *Run) {
		r.Files = append(slices.DeleteFunc(slices.Clone(r.Files), func(f Input) bool { return f.Name == in.Name }), in)
	})
}

// copies returns a Copy for each of the given input files of the run.
func (r *Reader) copies(files []Input) []Copy {
	var out []Copy
	for _, f := range files {
		out = append(out, Copy{Name: f.Name, Write: func(w io.Writer) error {
			in, err := openFile(filepath.Join(r.dir, f.Name))
			if err != nil {
				return err
			}
			defer in.Close()
			_, err = io.Copy(w, in)
			return err
		}})
	}
	return out
}
