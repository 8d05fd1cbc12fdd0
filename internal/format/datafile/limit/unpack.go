package limit

// This file decompresses files within the limits on memory and expansion.

import (
	"archive/zip"

	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"

	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"fmt"
	"io"

	"github.com/drey-sampler/drey/internal/text/phrase"
)

// Gunzip returns the content of a .gz file.
func Gunzip(path string, data []byte) ([]byte, error) {
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, fmt.Errorf("%s: not a gzip file: %w", path, err)
	}
	return Decompress(path, "gzip", z, int64(len(data)))
}

// Decompress reads r, which expands packed bytes, within the limits on memory and expansion.
func Decompress(path, kind string, r io.Reader, packed int64) ([]byte, error) {
	free := FreeMemory()
	growth := max(FreeGrowth, maxExpansion*packed)
	most := min(free/Copies, growth)
	out, err := io.ReadAll(io.LimitReader(r, most+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: damaged %s file: %w", path, kind, err)
	case int64(len(out)) <= most:
		return out, nil
	case most == growth:
		return nil, fmt.Errorf("%s: grows to more than %d times its size, which suggests a corrupt or malicious file: if it is intact, unpack it first", path, maxExpansion)
	}
	return nil, TooLarge(path, "more than "+phrase.Bytes(most), free)
}

// The first bytes of the compressed files that R writes.
const (
	gzipMagic  = "\x1f\x8b"
	bzip2Magic = "BZh"
	xzMagic    = "\xfd7zXZ\x00"
	zstdMagic  = "\x28\xb5\x2f\xfd"
)

// maxWindow limits the memory that the header of an xz or zstd stream may ask for. R's highest levels need no more.
const maxWindow = 128 << 20

// Uncompressed returns data without their gzip, bzip2, xz or zstd compression, if they have any.
func Uncompressed(path string, data []byte) ([]byte, error) {
	source, size := bytes.NewReader(data), int64(len(data))
	switch {
	case bytes.HasPrefix(data, []byte(gzipMagic)):
		return Gunzip(path, data)
	case bytes.HasPrefix(data, []byte(bzip2Magic)) && len(data) > 10 && string(data[4:10]) == "1AY&SY":
		return Decompress(path, "bzip2", bzip2.NewReader(source), size)
	case bytes.HasPrefix(data, []byte(xzMagic)):
		z, err := xz.NewReader(source, maxWindow)
		if err != nil {
			return nil, fmt.Errorf("%s: damaged xz file: %w", path, err)
		}
		return Decompress(path, "xz", z, size)
	case bytes.HasPrefix(data, []byte(zstdMagic)):
		z, err := zstd.NewReader(source, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
		if err != nil {
			return nil, fmt.Errorf("%s: damaged zstd file: %w", path, err)
		}
		defer z.Close()
		return Decompress(path, "zstd", z, size)
	}
	return data, nil
}

// Unzip returns the content of an archive entry.
func Unzip(path string, f *zip.File) ([]byte, error) {
	r, err := f.Open()
	if err != nil {
		return nil, fmt.Errorf("%s: %s can't be unpacked: %w", path, f.Name, err)
	}
	defer r.Close()
	return Decompress(path, "zip", r, int64(f.CompressedSize64))
}
