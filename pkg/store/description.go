package store

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
)

// mostPlain is the length of a description up to which it travels as JSON, which clusters of all versions read.
const mostPlain = 256 << 10

// mostUnpacked bounds what a packed description may become.
const mostUnpacked = 256 << 20

// Description returns a run's description as it travels to a cluster: JSON, packed where names of very many groups make it long.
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
