package arrow

// This file reads a stream as it arrives, in bounded memory.

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/drey-sampler/drey/internal/format/bound"
)

// StreamMagic, the continuation marker, begins every message of a stream since format version 0.15.
const StreamMagic = "\xff\xff\xff\xff"

// ErrCutOff means that a stream has ended where it must not.
var ErrCutOff = errors.New("the rest is missing")

// maxMessage limits a message's metadata, in bytes. It is a resource bound, enough for half a million columns.
const maxMessage = 64 << 20

// Spill is temporary storage, such as a file.
type Spill interface {
	io.ReaderAt
	io.WriterAt
}

// StreamOptions bound the memory of a Stream.
type StreamOptions struct {
	// Hold is the most bytes of a record batch that stay in memory. The others go to Spill, and the batch is then returned
	// in slices of about a quarter of that size.
	Hold  int64
	Spill Spill
	// Room must approve the size of each dictionary, which is held whole.
	Room func(int64) error
	// Unmarked, unless it is nil, is called if the input ends between two messages, which then ends the stream. The format
	// allows that in place of the end-of-stream marker, but a writer that has crashed may leave the same.
	Unmarked func()
}

// Stream reads some columns of a stream from a source that can't seek.
type Stream struct {
	Schema *Schema

	options  StreamOptions
	in       *bufio.Reader
	selected []int
	known    Reader // holds the dictionaries so far
	unzstd   *zstd.Decoder
	unlz4    *lz4.Reader

	// The current record batch.
	outlines   []Array   // of the selected columns, without buffers
	sections   []section // its buffers; empty for other columns
	held       []byte
	spilled    int64
	rows, next int // next is the first row that was not returned
}

// OpenStream reads the schema. No byte beyond the end-of-stream marker is taken from r.
func OpenStream(r *bufio.Reader, o StreamOptions) (s *Stream, err error) {
	defer recoverCorrupt(&err)
	s = &Stream{options: o, in: r}
	message, err := s.message()
	if errors.Is(err, io.EOF) {
		err = errors.New("it has no schema")
	}
	if err != nil {
		return nil, err
	}
	t, err := messageHeader(message, schemaMessage)
	if err != nil {
		return nil, err
	}
	s.Schema, err = readSchema(t)
	s.known = Reader{Schema: s.Schema, room: o.Room, dictionaries: map[int64]dictionary{}}
	return s, err
}

// Select sets the columns that Next returns, by their indices in the schema. They may be of the primitive, string and binary
// types, or lists of them. Other columns are skipped undecoded.
func (s *Stream) Select(fields []int) { s.selected = fields }

// Next returns the next rows of the selected columns, which are valid until the next call, or io.EOF at the end.
func (s *Stream) Next() (b *Batch, err error) {
	defer recoverCorrupt(&err)
	for s.next == s.rows {
		if err := s.advance(); err != nil {
			return nil, err
		}
	}
	from, rows := s.next, s.rows-s.next
	if s.spilled > 0 {
		share := float64(s.options.Hold/4) / float64(s.spilled+int64(len(s.held)))
		rows = min(rows, max(1, int(share*float64(s.rows))))
	}
	s.next += rows
	b = &Batch{Rows: rows, Columns: make([]Array, len(s.outlines))}
	for i := range s.outlines {
		if b.Columns[i], err = s.slice(&s.outlines[i], from, s.next); err != nil {
			return nil, fmt.Errorf("column %q: %w", s.Schema.Fields[s.selected[i]].Name, err)
		}
		s.known.attachDictionaries(&b.Columns[i])
	}
	return b, nil
}

// cutOff turns the end of the input into ErrCutOff.
func cutOff(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrCutOff
	}
	return err
}

// message reads the metadata of the next message. It returns io.EOF at the end of the stream.
func (s *Stream) message() ([]byte, error) {
	head := make([]byte, 8)
	if _, err := io.ReadFull(s.in, head); errors.Is(err, io.EOF) && s.options.Unmarked != nil {
		s.options.Unmarked()
		return nil, io.EOF
	} else if err != nil {
		return nil, cutOff(err)
	}
	size := u32(head, 4)
	switch {
	case string(head[:4]) != StreamMagic:
		return nil, fmt.Errorf("it has %q where a message should begin", head)
	case size == 0:
		return nil, io.EOF
	case size > maxMessage:
		return nil, fmt.Errorf("a message has %d bytes of metadata, and the limit is %d", size, maxMessage)
	}
	return s.read(int64(size))
}

// read allocates as the bytes arrive, since a damaged stream may claim any size.
func (s *Stream) read(size int64) ([]byte, error) {
	var out bytes.Buffer
	_, err := io.CopyN(&out, s.in, size)
	return out.Bytes(), cutOff(err)
}

func (s *Stream) skip(size int64) error {
	_, err := s.in.Discard(int(size))
	return cutOff(err)
}

// advance reads a dictionary batch or a record batch.
func (s *Stream) advance() error {
	message, err := s.message()
	if err != nil {
		return err
	}
	size, err := BodyLen(message)
	if err != nil || size < 0 {
		return cmp.Or(err, errBeyondBody)
	}
	if root(message).number(1, 1, 0) == dictionaryMessage {
		return s.dictionary(message, size)
	}
	return s.batch(message, size)
}

// dictionary reads a dictionary batch whose body has the given size, if a selected column needs it.
func (s *Stream) dictionary(message []byte, size int64) error {
	head, err := messageHeader(message, dictionaryMessage)
	if err != nil {
		return err
	}
	id := head.number(0, 8, 0)
	if !slices.ContainsFunc(s.selected, func(i int) bool { return typeOf(s.Schema.Fields[i:i+1], id) != nil }) {
		return s.skip(size)
	}
	if err := s.options.Room(size); err != nil {
		return err
	}
	return s.known.readDictionary(message, func(batch table, of *Type) (Array, error) {
		return s.entries(s.Schema.loader(batch, message, nil, nil), of, size)
	})
}

// entries reads a dictionary's values like a record batch, so that an overlong string is refused before it is in memory.
func (s *Stream) entries(l *loader, of *Type, size int64) (Array, error) {
	l.outlines = true
	outline, err := l.array(of)
	if err != nil || !of.hasEntries() {
		return outline, cmp.Or(err, s.skip(size))
	}
	all := make([]int, len(l.extents))
	for k := range all {
		all[k] = k
	}
	// The values may alias held, and outlive many batches, so they get a buffer of their own size.
	defer func(ofBatches []byte) { s.held = ofBatches }(s.held[:0])
	s.held = nil
	if err := s.body(l, all, size); err != nil {
		return Array{}, err
	}
	return s.slice(&outline, 0, outline.Len)
}

// batch makes a record batch, whose body has the given size, the current one.
func (s *Stream) batch(message []byte, size int64) error {
	t, err := messageHeader(message, batchMessage)
	if err != nil {
		return err
	}
	rows := t.number(0, 8, 0)
	if rows < 0 || rows > math.MaxInt32 {
		return fmt.Errorf("a record batch has %d rows, and the limit is %d", rows, math.MaxInt32)
	}
	l := s.Schema.loader(t, message, nil, nil)
	l.outlines = true
	all := make([]Array, len(s.Schema.Fields))
	starts := make([]int, len(all)+1) // of each column's buffers
	for i := range all {
		all[i], err = l.array(&s.Schema.Fields[i].Type)
		if err == nil && all[i].Len != int(rows) {
			err = fmt.Errorf("it has %d of %d rows", all[i].Len, rows)
		}
		if err != nil {
			return fmt.Errorf("column %q: %w", s.Schema.Fields[i].Name, err)
		}
		starts[i+1] = len(l.extents)
	}
	var wanted []int
	s.outlines = s.outlines[:0]
	for _, i := range s.selected {
		s.outlines = append(s.outlines, all[i])
		for k := starts[i]; k < starts[i+1]; k++ {
			wanted = append(wanted, k)
		}
	}
	if err := s.body(l, wanted, size); err != nil {
		return err
	}
	s.rows, s.next = int(rows), 0
	return nil
}

// body stores the wanted buffers of a body, and skips the rest.
func (s *Stream) body(l *loader, wanted []int, size int64) error {
	s.sections, s.held, s.spilled = make([]section, len(l.extents)), s.held[:0], 0
	slices.SortFunc(wanted, func(a, b int) int { return cmp.Compare(l.extents[a].from, l.extents[b].from) })
	at := int64(0)
	for _, k := range wanted {
		x := l.extents[k]
		switch {
		case x.size == 0:
			continue
		case x.from < 0 || x.size < 0 || x.from > size-x.size:
			return errBeyondBody
		case x.from < at:
			return errors.New("two buffers overlap")
		}
		err := s.skip(x.from - at)
		if err == nil {
			s.sections[k], err = s.buffer(x.size, l.codec)
		}
		if err != nil {
			return err
		}
		at = x.from + x.size
	}
	return s.skip(size - at)
}

// buffer stores the next bytes of the input, decompressed. codec is as in loader.
func (s *Stream) buffer(size, codec int64) (section, error) {
	if codec < 0 {
		out, err := s.store(s.in, size)
		return out, cutOff(err)
	}
	packed := &io.LimitedReader{R: s.in, N: size}
	out, err := s.decompress(packed, codec)
	return out, cmp.Or(s.skip(packed.N), err) // a codec takes the end of the input for damage
}

// decompress is like loader.decompress.
func (s *Stream) decompress(packed *io.LimitedReader, codec int64) (_ section, err error) {
	var size int64
	if err := binary.Read(packed, binary.LittleEndian, &size); err != nil {
		return section{}, errors.New("a compressed buffer without a size")
	}
	var r io.Reader
	switch {
	case size == -1: // stored uncompressed
		r, size = packed, packed.N
	case size < 0 || size/maxExpansion > packed.N:
		return section{}, fmt.Errorf("%d bytes can't be compressed to %d", size, packed.N)
	case size > bound.Growth(packed.N):
		return section{}, bound.Exceeded{Err: fmt.Errorf("a buffer expands more than %d times, to %d bytes: write the stream without compression", bound.Expansion, size)}
	case codec == codecLZ4:
		if s.unlz4 == nil {
			s.unlz4 = lz4.NewReader(nil)
		}
		s.unlz4.Reset(packed)
		r = s.unlz4
	case codec == codecZstd:
		if s.unzstd == nil { // without concurrency it starts no goroutine, and so need not be closed
			s.unzstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxZstdWindow))
		}
		if err == nil {
			r, err = s.unzstd, s.unzstd.Reset(packed)
		}
	default:
		err = unknownCodec(codec)
	}
	if err != nil {
		return section{}, err
	}
	out, err := s.store(r, size)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("a compressed buffer has less than its %d bytes", size)
	}
	return out, err
}

// maxZstdWindow is that of zstd's highest level.
const maxZstdWindow = 128 << 20

// store keeps the next bytes of r in memory if there is room, and otherwise in the spill.
func (s *Stream) store(r io.Reader, size int64) (section, error) {
	at := len(s.held)
	if size > s.options.Hold-int64(at) {
		out := section{at: s.spilled, size: size, isSpilled: true}
		_, err := io.CopyN(io.NewOffsetWriter(s.options.Spill, s.spilled), r, size)
		s.spilled += size
		return out, err
	}
	s.held = slices.Grow(s.held, int(size))[:at+int(size)]
	_, err := io.ReadFull(r, s.held[at:])
	return section{at: int64(at), size: size}, err
}
