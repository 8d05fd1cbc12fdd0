package arrow

import (
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"math"
)

// File gives random access to the record batches of a file or stream.
type File struct {
	Schema *Schema
	Rows   []int // of each batch
	// IsUnmarked says that the file is a stream that lacks the end-of-stream marker.
	IsUnmarked bool

	r       io.ReaderAt
	size    int64
	reader  Reader // holds the dictionaries so far
	batches []batchAt
}

// batchAt locates a record batch that has not been read yet.
type batchAt struct {
	message      []byte
	body, size   int64
	dictionaries map[int64]dictionary // a stream may replace them
}

// OpenFile reads the batch metadata and the dictionaries of a file of the given size. room is as for Open.
func OpenFile(r io.ReaderAt, size int64, room func(int64) error) (f *File, err error) {
	defer recoverCorrupt(&err)
	f = &File{r: r, size: size, reader: Reader{room: room, dictionaries: map[int64]dictionary{}}}
	head := make([]byte, len(Magic))
	if _, err := r.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if string(head) == Magic {
		return f, f.blocks()
	}
	return f, f.stream()
}

// blocks locates the batches of a file from its footer.
func (f *File) blocks() error {
	tail := make([]byte, 4+len(Magic))
	end := f.size - int64(len(tail))
	if end < int64(len(Magic)) {
		return errShort
	}
	if _, err := f.r.ReadAt(tail, end); err != nil {
		return err
	}
	n := int64(u32(tail, 0))
	if string(tail[4:]) != Magic || n > end {
		return errors.New("its end is missing or damaged")
	}
	text := make([]byte, n)
	if _, err := f.r.ReadAt(text, end-n); err != nil {
		return err
	}
	footer := root(text)
	t, ok := footer.table(1)
	if !ok {
		return errors.New("it has no schema")
	}
	var err error
	if f.Schema, err = readSchema(t); err != nil {
		return err
	}
	f.reader.Schema = f.Schema
	for _, slot := range []int{2, 3} { // dictionaries, batches
		for _, at := range blocks(footer, slot) {
			if _, err := f.take(int64(at)); err != nil {
				return err
			}
		}
	}
	return nil
}

// stream locates the batches of a stream by reading its messages in sequence.
func (f *File) stream() error {
	for at := int64(0); ; {
		next, err := f.take(at)
		if errors.Is(err, io.EOF) && f.Schema != nil {
			f.IsUnmarked = at == f.size
			return nil
		}
		if err != nil {
			return err
		}
		at = next
	}
}

// take processes the message at an offset and returns the offset of the next, or io.EOF at the end.
func (f *File) take(at int64) (next int64, err error) {
	b := batchAt{}
	if b.message, b.body, err = f.message(at); err != nil {
		return 0, err
	}
	if b.size, err = BodyLen(b.message); err != nil || b.size < 0 || b.size > f.size-b.body {
		return 0, errors.Join(err, errShort)
	}
	switch root(b.message).number(1, 1, 0) {
	case schemaMessage:
		t, err := messageHeader(b.message, schemaMessage)
		if err == nil {
			f.Schema, err = readSchema(t)
		}
		if f.reader.Schema = f.Schema; err != nil {
			return 0, err
		}
	case dictionaryMessage:
		body, err := f.body(&b)
		if err == nil && f.Schema != nil {
			f.reader.dictionaries = maps.Clone(f.reader.dictionaries)
			err = f.reader.dictionary(b.message, body)
		}
		if err != nil {
			return 0, err
		}
	case batchMessage:
		t, err := messageHeader(b.message, batchMessage)
		if err != nil {
			return 0, err
		}
		b.dictionaries = f.reader.dictionaries
		f.Rows, f.batches = append(f.Rows, int(t.number(0, 8, 0))), append(f.batches, b)
	}
	return b.body + b.size, nil
}

// message returns the metadata of the message at an offset, and the offset of its body.
func (f *File) message(at int64) (b []byte, body int64, err error) {
	if at == f.size {
		return nil, 0, io.EOF
	}
	head := make([]byte, 8)
	if at < 0 || at > f.size-4 {
		return nil, 0, errShort
	}
	if _, err := f.r.ReadAt(head, at); err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, err
	}
	n, body := int64(u32(head, 0)), at+4
	if n == math.MaxUint32 { // the continuation marker, absent before format version 0.15
		n, body = int64(binary.LittleEndian.Uint32(head[4:])), at+8
	}
	if n == 0 {
		read, err := f.r.ReadAt(head, body)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, 0, err
		}
		return nil, 0, endBefore(head[:read])
	}
	if n > f.size-body {
		return nil, 0, errShort
	}
	b = make([]byte, n)
	_, err = f.r.ReadAt(b, body)
	return b, body + n, err
}

func (f *File) body(b *batchAt) ([]byte, error) {
	out := make([]byte, b.size)
	if b.size == 0 {
		return out, nil
	}
	_, err := f.r.ReadAt(out, b.body)
	return out, err
}

// Batch reads a record batch. It is safe for concurrent use.
func (f *File) Batch(i int) (b *Batch, err error) {
	defer recoverCorrupt(&err)
	at := &f.batches[i]
	body, err := f.body(at)
	if err != nil {
		return nil, err
	}
	if b, err = f.Schema.batch(at.message, body, f.reader.room); err != nil {
		return nil, err
	}
	words := Reader{dictionaries: at.dictionaries}
	for i := range b.Columns {
		words.attachDictionaries(&b.Columns[i])
	}
	return b, nil
}
