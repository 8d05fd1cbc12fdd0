package store

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
)

// frame describes the little-endian envelope of a file type: magic, format and run ID before the body, and the SHA-256
// of all preceding bytes after it.
type frame struct {
	magic   string // magicBytes
	format  uint32
	name    string // for error messages
	damaged error
}

const (
	magicBytes = 8
	runIDBytes = 16
	frameHead  = magicBytes + 4 + runIDBytes // before the body
)

// begin returns the header that precedes the body.
func (k *frame) begin(runID string) ([]byte, error) {
	id, err := hex.DecodeString(runID)
	if err != nil || len(id) != runIDBytes {
		return nil, fmt.Errorf("run ID %q is not %d hex digits", runID, 2*runIDBytes)
	}
	return append(binary.LittleEndian.AppendUint32([]byte(k.magic), k.format), id...), nil
}

// seal appends the digest to a file's contents.
func seal(b []byte) []byte {
	sum := sha256.Sum256(b)
	return append(b, sum[:]...)
}

// open verifies the digest and header of file b and returns it without the digest. The body must have at least least
// bytes.
func (k *frame) open(b []byte, runID string, least int) ([]byte, error) {
	if len(b) < frameHead+least+sha256.Size {
		return nil, k.damaged
	}
	if sum := sha256.Sum256(b[:len(b)-sha256.Size]); !bytes.Equal(sum[:], b[len(b)-sha256.Size:]) {
		return nil, k.damaged
	}
	return k.trust(b, runID, least)
}

// trust is like open but does not verify the digest.
func (k *frame) trust(b []byte, runID string, least int) ([]byte, error) {
	if len(b) < frameHead+least+sha256.Size || string(b[:magicBytes]) != k.magic {
		return nil, k.damaged
	}
	out := b[:len(b)-sha256.Size]
	if f := binary.LittleEndian.Uint32(out[magicBytes:]); f != k.format {
		return nil, fmt.Errorf("the %s has format %d, this drey reads %d: use the drey that wrote it", k.name, f, k.format)
	}
	if id := hex.EncodeToString(out[magicBytes+4 : frameHead]); id != runID {
		return nil, fmt.Errorf("the %s belongs to run %s, not to this run %s", k.name, id, runID)
	}
	return out, nil
}
