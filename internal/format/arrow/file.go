package arrow

import (
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"math"
)

// File is a file or a stream whose batches are read one at a time, in any order.
type File struct {
	Schema *Schema
	Rows   []int // of each batch

	r       io.ReaderAt
	size    int64
	reader  Reader // has the dictionaries so far
	batches []batchAt
}

// batchAt is a batch that is not read yet.
type batchAt struct {
	message    []byte
	body, size int64
	words      map[int64]dictionary // a stream may replace them
}

// OpenFile reads what a file of so many bytes says of its batches, and its dictionaries. room is that of Open.
func OpenFile(r io.ReaderAt, size int64, room func(int64) error) (f *File, err error) {
	defer damage(&err)
	f = &File{r: r, size: size, reader: Reader{room: room, words: map[int64]dictionary{}}}
	head := make([]byte, len(Magic))
	if _, err := r.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if string(head) == Magic {
		return f, f.blocks()
	}
	return f, f.stream()
}

// blocks finds the batches of a file by its footer.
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

// stream finds the batches of a stream, which follow one another.
func (f *File) stream() error {
	for at := int64(0); ; {
		next, err := f.take(at)
		if errors.Is(err, io.EOF) && f.Schema != nil {
			return nil
		}
		if err != nil {
			return err
		}
		at = next
	}
}

// take takes the message at an offset, and returns where the next one begins; io.EOF where none is.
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
		t, err := headOf(b.message, schemaMessage)
		if err == nil {
			f.Schema, err = readSchema(t)
		}
		if f.reader.Schema = f.Schema; err != nil {
			return 0, err
		}
	case dictionaryMessage:
		body, err := f.body(&b)
		if err == nil && f.Schema != nil {
			f.reader.words = maps.Clone(f.reader.words)
			err = f.reader.dictionary(b.message, body)
		}
		if err != nil {
			return 0, err
		}
	case batchMessage:
		t, err := headOf(b.message, batchMessage)
		if err != nil {
			return 0, err
		}
		b.words = f.reader.words
		f.Rows, f.batches = append(f.Rows, int(t.number(0, 8, 0))), append(f.batches, b)
	}
	return b.body + b.size, nil
}

// message returns the metadata of the message at an offset, and where its body begins.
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
	if n == math.MaxUint32 { // a mark, which files before version 0.15 of the format don't have
		n, body = int64(binary.LittleEndian.Uint32(head[4:])), at+8
	}
	if n == 0 {
		return nil, 0, io.EOF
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

// Batch reads a batch. Any number of goroutines may call it at once.
func (f *File) Batch(i int) (b *Batch, err error) {
	defer damage(&err)
	at := &f.batches[i]
	body, err := f.body(at)
	if err != nil {
		return nil, err
	}
	if b, err = f.Schema.batch(at.message, body, f.reader.room); err != nil {
		return nil, err
	}
	words := Reader{words: at.words}
	for i := range b.Columns {
		words.translate(&b.Columns[i])
	}
	return b, nil
}
