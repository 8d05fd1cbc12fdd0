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

// The values of CompressionCodec.
const (
	codecNone   = 0
	codecSnappy = 1
	codecGzip   = 2
	codecBrotli = 4
	codecZstd   = 6
	codecLZ4    = 7
)

// The highest compression ratio of each codec. A page that claims more is corrupt, and is rejected before memory is
// allocated.
const (
	maxSnappyRatio = 32
	maxLZ4Ratio    = 256
	maxZstdRatio   = 1 << 16 // a 128 KiB block of one repeated byte takes four bytes
)

// unzstd is a zstd decoder that is safe for concurrent use.
var unzstd = sync.OnceValue(func() *zstd.Decoder {
	d, err := zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true))
	if err != nil {
		panic(err) // only for conflicting options
	}
	return d
})

// decompress decompresses a page to size bytes.
func decompress(codec int64, b []byte, size int64) (out []byte, err error) {
	if len(b) == 0 && size == 0 { // invalid in any codec, but some writers store all-null pages so
		return b, nil
	}
	switch codec {
	case codecNone:
		out = b
	case codecSnappy:
		if n, _ := snappy.DecodedLen(b); int64(n) != size || size > maxSnappyRatio*int64(len(b)) {
			return nil, fmt.Errorf("a page of %d bytes has %d", size, n)
		}
		out, err = snappy.Decode(nil, b)
	case codecLZ4:
		if size < 0 || size > maxLZ4Ratio*int64(len(b)) {
			return nil, fmt.Errorf("%d bytes can't be compressed to %d", size, len(b))
		}
		out = make([]byte, size)
		n := 0
		n, err = lz4.UncompressBlock(b, out)
		out = out[:max(n, 0)]
	case codecZstd:
		if size < 0 || size > maxZstdRatio*int64(len(b)) {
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
		return nil, fmt.Errorf("pages compressed by codec %d can't be read: write the file with zstd, snappy or gzip",
			codec)
	}
	if err != nil {
		return nil, err
	}
	if int64(len(out)) != size {
		return nil, fmt.Errorf("a page of %d bytes has %d", size, len(out))
	}
	return out, nil
}
