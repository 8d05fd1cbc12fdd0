package store

import (
	"crypto/sha256"
	"encoding/hex"
)

// Digest returns the SHA-256 of the raw little-endian values in a phase's common prefix: by site in schema order, then
// by chain, then by draw (one byte per Bool, NaN canonical), followed by the statistics likewise. It does not depend on
// how the draws are split into segments.
func (r *Reader) Digest(phase Phase) (string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	sum := sha256.New()
	var buf []byte
	common := r.Len(phase)
	stats := len(r.cols) - len(r.run.Schema.Sites)
	for k := range r.cols {
		col := (stats + k) % len(r.cols)
		for chain := range r.run.Settings.Chains {
			err := r.along(phase, chain, 0, common, func(b *extent, row, n int) error {
				v, err := r.whole(b, col)
				if err != nil {
					return err
				}
				buf = v.appendRaw(buf[:0], r.cols[col].width, row, n)
				sum.Write(buf)
				return nil
			})
			if err != nil {
				return "", err
			}
		}
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
