// Package checksum identifies embedded source files.
package checksum

import (
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
)

// Of returns 16 hex digits for a seed and the contents of some files. Every run computes them, so they are two CRCs, for
// which CPUs have instructions.
func Of(seed string, sources fs.FS) string {
	a, b := crc32.ChecksumIEEE([]byte(seed)), crc32.Checksum([]byte(seed), castagnoli)
	text := make([]byte, 64<<10) // ReadFile would copy each file into memory of its own
	err := fs.WalkDir(sources, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		f, err := sources.Open(path)
		for err == nil {
			n := 0
			n, err = f.Read(text)
			a, b = crc32.Update(a, crc32.IEEETable, text[:n]), crc32.Update(b, castagnoli, text[:n])
		}
		if err == io.EOF {
			return nil
		}
		return err
	})
	if err != nil {
		panic(err) // they are in the program
	}
	return fmt.Sprintf("%08x%08x", a, b)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)
