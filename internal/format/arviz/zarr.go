package arviz

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/drey-sampler/drey/internal/store"
)

// WriteZarr writes a directory in Zarr format 2, which all library versions read. A chunk is a whole array or one chain
// of it. Chunks are not compressed, since the digits of draws are noise.
func WriteZarr(dir string, groups []Group, attributes [][2]string) error {
	z := &zarr{dir: dir, metadata: map[string]any{}}
	about := map[string]string{}
	for _, a := range attributes {
		about[a[0]] = a[1]
	}
	if err := z.group("", about); err != nil {
		return err
	}
	for i := range groups {
		g := &groups[i]
		if err := z.group(g.Name, about); err != nil {
			return err
		}
		dimensions, err := g.dimensions()
		if err != nil {
			return err
		}
		for _, v := range append(dimensions, g.Variables...) {
			if err := z.array(g.Name, v); err != nil {
				return err
			}
		}
	}
	return z.json(".zmetadata", map[string]any{"metadata": z.metadata, "zarr_consolidated_format": 1})
}

type zarr struct {
	dir      string
	metadata map[string]any // the consolidated metadata
}

// json writes a metadata file.
func (z *zarr) json(path string, value any) error {
	text, err := json.MarshalIndent(value, "", "    ")
	if err != nil {
		return fmt.Errorf("export: %w", err)
	}
	z.metadata[path] = value
	return os.WriteFile(filepath.Join(z.dir, filepath.FromSlash(path)), text, 0o666)
}

func (z *zarr) group(name string, about map[string]string) error {
	prefix := strings.TrimPrefix(name+"/", "/")
	return errors.Join(os.MkdirAll(filepath.Join(z.dir, name), 0o777),
		z.json(prefix+".zgroup", map[string]int{"zarr_format": 2}), z.json(prefix+".zattrs", about))
}

// numpy maps dtypes to NumPy's type strings.
var numpy = map[store.DType]string{store.F64: "<f8", store.F32: "<f4", store.I32: "<i4", store.I64: "<i8",
	store.U32: "<u4", store.U64: "<u8", store.Bool: "|b1"}

func (z *zarr) array(group string, v Variable) error {
	folder := group + "/" + v.Name
	if err := os.Mkdir(filepath.Join(z.dir, filepath.FromSlash(folder)), 0o777); errors.Is(err, os.ErrExist) {
		return fmt.Errorf("export: this file system can't tell %s from another name, as sigma from Sigma: write netCDF instead", folder)
	} else if err != nil {
		return fmt.Errorf("export: %w", err)
	}
	dtype, write, chunks := numpy[v.DType], v.Write, make([]int, len(v.Shape))
	if v.Texts != nil {
		dtype, write = fixed(v.Texts)
	}
	c := &chunked{dir: filepath.Join(z.dir, filepath.FromSlash(folder)),
		rest: strings.Repeat(".0", max(0, len(v.Shape)-1)), size: math.MaxInt64}
	for i, n := range v.Shape {
		chunks[i] = max(1, n)
	}
	if len(v.Dims) > 1 && v.Dims[0] == drawn[0] && v.Shape[0] > 0 {
		chunks[0], c.size = 1, int64(v.DType.Size())
		for _, n := range v.Shape[1:] {
			c.size *= int64(n)
		}
	}
	err := errors.Join(
		z.json(folder+"/.zarray", map[string]any{
			"zarr_format": 2, "shape": append([]int{}, v.Shape...), "chunks": chunks, "dtype": dtype, "order": "C",
			"compressor": nil, "fill_value": nil, "filters": nil,
		}),
		z.json(folder+"/.zattrs", map[string][]string{"_ARRAY_DIMENSIONS": append([]string{}, v.Dims...)}))
	if err != nil {
		return err
	}
	return errors.Join(write(c), c.close())
}

// chunked splits its input into chunk files of a fixed size.
type chunked struct {
	dir, rest string // rest follows the chunk index in a file's name
	size      int64
	n, left   int64 // files started; bytes that the last one still needs
	file      *os.File
}

func (c *chunked) Write(b []byte) (done int, err error) {
	for len(b) > 0 {
		if c.left == 0 {
			if err := c.close(); err != nil {
				return done, err
			}
			if c.file, err = os.Create(filepath.Join(c.dir, strconv.FormatInt(c.n, 10)+c.rest)); err != nil {
				return done, err
			}
			c.n, c.left = c.n+1, c.size
		}
		n, err := c.file.Write(b[:min(int64(len(b)), c.left)])
		done, b, c.left = done+n, b[n:], c.left-int64(n)
		if err != nil {
			return done, err
		}
	}
	return done, nil
}

func (c *chunked) close() error {
	if c.file == nil {
		return nil
	}
	err := c.file.Close()
	c.file = nil
	return err
}

// fixed returns NumPy's fixed-width string type for some strings, and a function that writes them.
func fixed(texts []string) (dtype string, write func(io.Writer) error) {
	longest := 1
	for _, text := range texts {
		longest = max(longest, utf8.RuneCountInString(text))
	}
	return "<U" + strconv.Itoa(longest), func(w io.Writer) error {
		b := make([]byte, 0, 4*longest*len(texts))
		for _, text := range texts {
			end := len(b) + 4*longest
			for _, letter := range text {
				b = binary.LittleEndian.AppendUint32(b, uint32(letter))
			}
			b = b[:end]
		}
		_, err := w.Write(b)
		return err
	}
}
