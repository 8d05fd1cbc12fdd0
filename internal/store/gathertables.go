package store

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/maphash"
	"io"
	"slices"

	"github.com/drey-sampler/drey/internal/store/internal/table"
)

// rowRun is a range of one chain's draws in a row group.
type rowRun struct {
	chain int
	phase Phase
	first int64
	n     int
}

// groups splits a part's runs into row groups of at most most rows. A group has one phase, and a chain that fits in a
// group is not split.
func groups(runs []partRun, most int) (out [][]rowRun) {
	var group []rowRun
	rows := 0
	flush := func() {
		if len(group) > 0 {
			out = append(out, group)
		}
		group, rows = nil, 0
	}
	for _, r := range runs {
		for c := range r.Chains {
			if len(group) > 0 && (group[0].phase != r.Phase || rows+r.Draws > most) {
				flush()
			}
			for first, left := r.First, r.Draws; left > 0; {
				n := min(left, most-rows)
				group, rows = append(group, rowRun{r.Chain + c, r.Phase, first, n}), rows+n
				if first, left = first+int64(n), left-n; rows == most {
					flush()
				}
			}
		}
	}
	flush()
	return out
}

// writeTables writes the draws of a part.
func (g *gathering) writeTables(p *part, name func(int) string) error {
	row := g.source.run.Schema.RowBytes()
	all := groups(p.Runs, g.sizes.rows)
	for len(all) > 0 {
		n, size := 0, 0
		var t partTable
		for ; n < len(all) && (n == 0 || size < g.sizes.table); n++ {
			rows := 0
			for _, r := range all[n] {
				rows += r.n
			}
			t.Groups = append(t.Groups, rows)
			size += rows * row
		}
		if err := g.writeTable(all[:n], &t, name); err != nil {
			return err
		}
		p.Tables, all = append(p.Tables, t), all[n:]
	}
	return nil
}

// writeTable writes row groups as a table and sets its number and checksums. What is read back is compared by a 64-bit
// hash, because a second SHA-256 would take longer than encoding and decoding the table.
func (g *gathering) writeTable(all [][]rowRun, into *partTable, name func(int) string) (err error) {
	columns := g.source.leaves().columns
	wrote := make([]maphash.Hash, len(all))
	write := func(out *syncWriter) error {
		w, err := table.NewWriter(out, columns, g.about())
		if err != nil {
			return err
		}
		values := make([][]byte, len(g.source.cols))
		for i := range all {
			digest := sha256.New()
			if err := g.collect(values, all[i], into.Groups[i]); err != nil {
				return err
			}
			if err := g.writeGroup(w, values, all[i], io.MultiWriter(digest, &wrote[i])); err != nil {
				return err
			}
			into.Digests = append(into.Digests, digest.Sum(nil))
			if err := out.sync(); err != nil { // sync incrementally, since others wait for the same disk
				return err
			}
		}
		return w.Close()
	}
	into.Number, err = g.create(name, write, func(temp string) (err error) {
		if err = g.compareTable(temp, into.Groups, wrote); err == nil {
			into.Sum, err = sumFile(temp)
		}
		return err
	})
	return err
}

// compareTable returns an error unless a table's row groups have the rows and hashes that they were written with.
func (g *gathering) compareTable(path string, rows []int, wrote []maphash.Hash) error {
	t, err := table.Open(path, g.source.leaves().columns)
	if err != nil {
		return err
	}
	defer t.Close()
	for i := range wrote {
		var read maphash.Hash
		read.SetSeed(wrote[i].Seed())
		if err := t.CopyGroup(g.ctx, &read, i, rows[i]); err != nil {
			return err
		}
		if read.Sum64() != wrote[i].Sum64() {
			return fmt.Errorf("%s: row group %d differs when read back: the disk or the memory is faulty", path, i)
		}
	}
	return nil
}

// about returns the schema's JSON, as stored in segments.
func (g *gathering) about() string {
	text, _ := g.source.schema.Meta.Get("drey")
	return text
}

// writeGroup writes collected values as a row group, and copies its columns to sum.
func (g *gathering) writeGroup(w *table.Writer, values [][]byte, runs []rowRun, sum io.Writer) error {
	at := placesOf(runs)
	leaves := at[:]
	for i, v := range values {
		leaves = slices.AppendSeq(leaves, slices.Chunk(v, len(v)/g.source.cols[i].width))
	}
	return w.Group(func(leaf int) ([]byte, error) {
		if _, err := sum.Write(leaves[leaf]); err != nil {
			return nil, err
		}
		return leaves[leaf], g.ctx.Err()
	})
}

// tileRows is the number of rows transposed at a time. A cache line of each fits in the L1 cache many times over.
const tileRows = 32

// collect sets values to the columns of a row group, each [element][row]. It reuses their memory.
func (g *gathering) collect(values [][]byte, runs []rowRun, rows int) error {
	r := g.source
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range values {
		size := rows * r.cols[i].bytes
		values[i] = slices.Grow(values[i][:0], size)[:size]
	}
	var tile []byte
	done := 0
	add := func(b *extent, row, n int) error {
		for i := range r.cols {
			v, err := r.whole(b, i)
			if err != nil {
				return err
			}
			for k := 0; k < n; k += tileRows {
				tile = v.appendRaw(tile[:0], r.cols[i].width, row+k, min(tileRows, n-k))
				r.cols[i].transpose(values[i], tile, done+k, rows)
			}
		}
		done += n
		return g.ctx.Err()
	}
	for _, run := range runs {
		if err := r.along(run.phase, run.chain, int(run.first), int(run.first)+run.n, add); err != nil {
			return err
		}
	}
	return nil
}

// transpose copies src, [row][element], to the rows from first on of dst, [element][row] with the given number of rows.
func (c *column) transpose(dst, src []byte, first, rows int) {
	size := c.dtype.Size()
	for e := range c.width {
		for from, to := e*size, (e*rows+first)*size; from < len(src); from, to = from+c.bytes, to+size {
			if size == 8 { // one move instead of a call
				*(*[8]byte)(dst[to:]) = [8]byte(src[from:])
			} else {
				copy(dst[to:to+size], src[from:])
			}
		}
	}
}

// placesOf returns the chain, draw and phase columns of a row group.
func placesOf(runs []rowRun) [firstColumn][]byte {
	var out [firstColumn][]byte
	for _, r := range runs {
		for k := range r.n {
			out[colChain] = binary.LittleEndian.AppendUint32(out[colChain], uint32(r.chain))
			out[colDraw] = binary.LittleEndian.AppendUint64(out[colDraw], uint64(r.first)+uint64(k))
			out[colPhase] = binary.LittleEndian.AppendUint32(out[colPhase], uint32(r.phase))
		}
	}
	return out
}
