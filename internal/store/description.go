package store

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
)

// mostPlain is the largest description sent as plain JSON, which clusters of every version can read.
const mostPlain = 256 << 10

// mostUnpacked limits a description's decompressed size.
const mostUnpacked = 256 << 20

// Description encodes the run for submission to a cluster: JSON, gzipped if it is long, as with very many group names.
func (r *Run) Description() ([]byte, error) {
	text, err := json.Marshal(r)
	if err != nil || len(text) <= mostPlain {
		return text, err
	}
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := w.Write(text); err != nil {
		return nil, err
	}
	err = w.Close()
	return b.Bytes(), err
}

// ParseDescription reads what Description wrote.
func ParseDescription(text []byte) (r Run, err error) {
	if bytes.HasPrefix(text, []byte{0x1f, 0x8b}) {
		unpacked, err := gzip.NewReader(bytes.NewReader(text))
		if err != nil {
			return r, err
		}
		if text, err = io.ReadAll(io.LimitReader(unpacked, mostUnpacked+1)); err != nil {
			return r, err
		}
		if len(text) > mostUnpacked {
			return r, fmt.Errorf("it has more than %d bytes", mostUnpacked)
		}
	}
	err = json.Unmarshal(text, &r)
	r.migrate(false)
	return r, err
}
