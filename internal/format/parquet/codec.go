package parquet

import (
	"bytes"
	"fmt"
	"io"
	"sync"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// Codecs, as the format numbers them.
const (
	codecNone   = 0
	codecSnappy = 1
	codecGzip   = 2
	codecBrotli = 4
	codecZstd   = 6
	codecLZ4    = 7
)

// Bytes that one compressed byte can stand for at most: what claims more is damaged, and asks for no memory.
const (
	mostSnappy = 32
	mostLZ4    = 256
	mostZstd   = 1 << 16 // a block of 128 KiB that is one byte repeated takes four
)

// unzstd decompresses zstd; it is for several goroutines at a time.
var unzstd = sync.OnceValue(func() *zstd.Decoder {
	d, err := zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true))
	if err != nil {
		panic(err) // options that contradict each other, and there are none
	}
	return d
})

// decompress returns the content of a page, which has size bytes.
func decompress(codec int64, b []byte, size int64) (out []byte, err error) {
	if len(b) == 0 && size == 0 { // no codec's, but so a page of nulls alone may be written
		return b, nil
	}
	switch codec {
	case codecNone:
		out = b
	case codecSnappy:
		if n, _ := snappy.DecodedLen(b); int64(n) != size || size > mostSnappy*int64(len(b)) {
			return nil, fmt.Errorf("a page of %d bytes has %d", size, n)
		}
		out, err = snappy.Decode(nil, b)
	case codecLZ4:
		if size < 0 || size > mostLZ4*int64(len(b)) {
			return nil, fmt.Errorf("%d bytes can't be compressed to %d", size, len(b))
		}
		out = make([]byte, size)
		n := 0
		n, err = lz4.UncompressBlock(b, out)
		out = out[:max(n, 0)]
	case codecZstd:
		if size < 0 || size > mostZstd*int64(len(b)) {
			return nil, fmt.Errorf("%d bytes can't be compressed to %d", size, len(b))
		}
		out, err = unzstd().DecodeAll(b, make([]byte, 0, size))
	case codecGzip:
		var r *gzip.Reader
		if r, err = gzip.NewReader(bytes.NewReader(b)); err == nil {
			out, err = io.ReadAll(io.LimitReader(r, size+1))
		}
	case codecBrotli:
		out, err = io.ReadAll(io.LimitReader(brotli.NewReader(bytes.NewReader(b)), size+1))
	default:
		return nil, fmt.Errorf("pages compressed by codec %d can't be read: write the file with zstd, snappy or gzip", codec)
	}
	if err != nil {
		return nil, err
	}
	if int64(len(out)) != size {
		return nil, fmt.Errorf("a page of %d bytes has %d", size, len(out))
	}
	return out, nil
}
