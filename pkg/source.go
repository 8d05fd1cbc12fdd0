// Package pkg tells builds of drey apart that have no version.
package pkg

import (
	"embed"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"sync"
)

// sources are those that decide which programs a model and its sampler become. What ends in t is named apart, so that no tests are
// among them, for whose sake this package would be built again.
//
//go:embed adapt/*[^t].go adapt/*[^s]t.go bundle/*[^t].go bundle/*[^s]t.go dataset/*[^t].go dist/*[^t].go dist/*[^s]t.go kernels/*[^t].go model/*[^t].go model/*[^s]t.go rng/*[^t].go scalar/*[^t].go
//go:embed lbfgs/*[^t].go svi/*[^t].go svi/*[^s]t.go
//go:embed tensor/*[^t].go tensor/*[^s]t.go tensor/algebra/*[^t].go tensor/expand/*[^t].go tensor/expand/*[^s]t.go tensor/grad/*[^t].go tensor/lower/*[^t].go tensor/mixed/*[^t].go
//go:embed tensor/reduce/*[^t].go tensor/reduce/*[^s]t.go
//go:embed tensor/simplify/*[^t].go tensor/simplify/*[^s]t.go tensor/stablehlo/*[^t].go tensor/vmap/*[^t].go
var sources embed.FS

// Digest returns 16 hex digits that tell the sources apart that programs depend on. Each run writes them down: they are checksums that
// processors compute, which take no time.
var Digest = sync.OnceValue(digest)

func digest() string {
	var a, b uint32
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
