package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// A segment stores checksums between its last message and its footer, where Arrow readers do not look. The layout is
// sumsMagic, the length (u32) and CRC-32C (u32) of the rest, then for each record batch a batchSums and one rowSum per
// range of rows. It is little-endian and zero-padded to a multiple of eight bytes. Segments from earlier versions have
// no checksums.
const sumsMagic = "drey-sum"

// batchSums is the checksum header of a batch.
type batchSums struct {
	Offset uint64 // of its message in the file
	Head   uint32 // bytes of the message before its body
	Sum    uint32 // CRC-32C of these
	Runs   uint32
}

// rowSum is the CRC-32C of a range of rows, column by column, with one byte per Bool.
type rowSum struct{ Rows, Sum uint32 }

// span is a range of rows.
type span struct{ first, n int }

// sumRows computes the checksums of consecutive runs of rows from the start of a batch, column by column. It returns
// how many runs the batch contains in full.
func sumRows(rec *arrow.Batch, cols []column, runs []rowSum) int {
	whole, scratch := len(runs), []byte(nil)
	for i := range rec.Columns {
		size, bits := [firstColumn]int{4, 8, 1}[min(i, colPhase)], false // of chain, draw and phase
		if i >= firstColumn {
			c := &cols[i-firstColumn]
			size, bits = c.bytes, c.dtype == scalar.Bool // Bools are bit-packed
		}
		raw, first := rawValues(&rec.Columns[i]), 0
		for k := range runs[:whole] {
			r, n := &runs[k], int(runs[k].Rows)
			from, to := first*size, (first+n)*size
			if first += n; first > rec.Rows || bits && len(raw) < (to+7)/8 || !bits && len(raw) < to {
				whole = k
				break
			}
			values := raw
			if bits {
				scratch = view{dtype: scalar.Bool, raw: raw}.appendRaw(scratch[:0], size, first-n, n)
				values, from, to = scratch, 0, len(scratch)
			}
			r.Sum = crc32.Update(r.Sum, castagnoli, values[from:to])
		}
	}
	return whole
}

// A checksum covers about summedBytes, or 1/summedPart of a large batch. That is how much a flipped bit destroys;
// smaller ranges would be slower.
const (
	summedBytes = 32 << 10
	summedPart  = 100
)

// sumsOf returns a batch's checksums.
func sumsOf(rec *arrow.Batch, cols []column) ([]rowSum, error) {
	row := 4 + 8 + 1
	for i := range cols {
		row += cols[i].bytes
	}
	var out []rowSum
	for left, most := rec.Rows, max(1, summedBytes/row, rec.Rows/summedPart); left > 0; left -= most {
		out = append(out, rowSum{Rows: uint32(min(most, left))})
	}
	if sumRows(rec, cols, out) < len(out) {
		return nil, errors.New("a column of a batch is truncated")
	}
	return out, nil
}

// summing passes an Arrow file through and inserts its checksums before the footer.
type summing struct {
	w       io.Writer
	rows    [][]rowSum // per batch; must be set before the file ends
	batches []batchSums
	at      uint64 // bytes consumed
	skip    uint64 // bytes left of a body or of the file's preamble
	held    []byte // the message header received so far
	over    bool   // all messages have been seen
}

func newSumming(w io.Writer) *summing { return &summing{w: w, skip: uint64(len(arrowStart))} }

func (s *summing) Write(p []byte) (int, error) {
	rest := p
	for len(rest) > 0 && !s.over {
		if n := min(s.skip, uint64(len(rest))); n > 0 {
			s.skip, s.at, rest = s.skip-n, s.at+n, rest[n:]
			continue
		}
		need := 8
		if len(s.held) >= need {
			need += int(binary.LittleEndian.Uint32(s.held[4:]))
		}
		n := min(need-len(s.held), len(rest))
		s.held, s.at, rest = append(s.held, rest[:n]...), s.at+uint64(n), rest[n:]
		if len(s.held) < 8 {
			continue
		}
		if size := int(binary.LittleEndian.Uint32(s.held[4:])); size == 0 {
			s.over = true
		} else if len(s.held) == 8+size {
			s.message()
		}
	}
	if _, err := s.w.Write(p[:len(p)-len(rest)]); err != nil || len(rest) == 0 && !s.over {
		return len(p), err
	}
	if s.rows != nil {
		if _, err := s.w.Write(s.encode()); err != nil {
			return len(p), err
		}
		s.rows = nil
	}
	_, err := s.w.Write(rest)
	return len(p), err
}

// message records a message header. The first message is the schema.
func (s *summing) message() {
	size, _ := arrow.BodyLen(s.held[8:]) // of our own message: it can't fail
	s.skip = uint64(size)
	s.batches = append(s.batches, batchSums{Offset: s.at - uint64(len(s.held)), Head: uint32(len(s.held)), Sum: crc32.Checksum(s.held, castagnoli)})
	s.held = s.held[:0]
}

func (s *summing) encode() []byte {
	var body []byte
	for i, b := range s.batches[1:] {
		b.Runs = uint32(len(s.rows[i]))
		body, _ = binary.Append(body, binary.LittleEndian, &b) // of fixed size: it can't fail
		body, _ = binary.Append(body, binary.LittleEndian, s.rows[i])
	}
	out := binary.LittleEndian.AppendUint32([]byte(sumsMagic), uint32(len(body)))
	out = append(binary.LittleEndian.AppendUint32(out, crc32.Checksum(body, castagnoli)), body...)
	return append(out, make([]byte, -len(out)&7)...)
}

// batch is a record batch's message and its row checksums, if the file has them.
type batch struct {
	meta, body []byte
	sums       []rowSum
}

// readSums returns the batches of file data, given b, which starts at its checksums. It returns false if they are
// absent or damaged. A batch with a corrupt message header has only its checksums set.
func readSums(data, b []byte) (out []batch, ok bool) {
	const head = len(sumsMagic) + 8
	if len(b) < head || !bytes.HasPrefix(b, []byte(sumsMagic)) {
		return nil, false
	}
	n, sum := binary.LittleEndian.Uint32(b[len(sumsMagic):]), binary.LittleEndian.Uint32(b[len(sumsMagic)+4:])
	if uint64(n) > uint64(len(b)-head) || crc32.Checksum(b[head:head+int(n)], castagnoli) != sum {
		return nil, false
	}
	for b = b[head : head+int(n)]; len(b) > 0; {
		var s batchSums
		at, err := binary.Decode(b, binary.LittleEndian, &s)
		if err != nil || int(s.Runs) > (len(b)-at)/8 {
			return nil, false
		}
		x := batch{sums: make([]rowSum, s.Runs)}
		k, err := binary.Decode(b[at:], binary.LittleEndian, x.sums)
		if err != nil {
			return nil, false
		}
		b = b[at+k:]
		if end := s.Offset + uint64(s.Head); end <= uint64(len(data)) && crc32.Checksum(data[s.Offset:end], castagnoli) == s.Sum {
			rest := data[s.Offset:]
			if meta, body, err := nextMessage(&rest); err == nil {
				x.meta, x.body = meta, body
			}
		}
		out = append(out, x)
	}
	return out, true
}

// damaged returns the rows of batch i that fail their checksums, and whether it has checksums.
func (m *mapped) damaged(i int, cols []column) (bad []span, summed bool) {
	if m.sums[i] == nil {
		return nil, false
	}
	now, rows := make([]rowSum, len(m.sums[i])), 0
	for k, s := range m.sums[i] {
		now[k].Rows = s.Rows
		rows += int(s.Rows)
	}
	if rows > m.recs[i].Rows {
		return []span{{0, m.recs[i].Rows}}, true
	}
	whole, at := sumRows(m.recs[i], cols, now), 0
	for k, s := range m.sums[i] {
		if k >= whole || now[k] != s {
			bad = append(bad, span{at, int(s.Rows)})
		}
		at += int(s.Rows)
	}
	return bad, true
}
