package arrow

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"
)

// Magic starts and ends a file, but not a stream.
const Magic = "ARROW1"

// Reader reads the record batches of a file or stream in memory. Arrays alias that memory unless they are compressed.
type Reader struct {
	Schema *Schema
	// IsUnmarked says that Next has reached the end of a stream that lacks the end-of-stream marker.
	IsUnmarked bool

	data         []byte
	batches      []int // the offsets of a file's unread batches
	stream       []byte
	room         func(int64) error
	dictionaries map[int64]dictionary // by dictionary ID
}

// Open reads the schema. If room is not nil, it must approve the size of each buffer before that is decompressed.
func Open(data []byte, room func(int64) error) (r *Reader, err error) {
	defer recoverCorrupt(&err)
	r = &Reader{data: data, room: room, dictionaries: map[int64]dictionary{}}
	if bytes.HasPrefix(data, []byte(Magic)) {
		return r, r.file()
	}
	r.stream = data
	message, _, err := next(&r.stream)
	if err != nil {
		return nil, err
	}
	t, err := messageHeader(message, schemaMessage)
	if err == nil {
		r.Schema, err = readSchema(t)
	}
	return r, err
}

// file reads the footer and the dictionaries.
func (r *Reader) file() error {
	end := len(r.data) - 4 - len(Magic)
	if end < len(Magic) || !bytes.HasSuffix(r.data, []byte(Magic)) {
		return errors.New("its end is missing")
	}
	size := u32(r.data, end)
	if size > end {
		return errors.New("its footer is damaged")
	}
	footer := root(r.data[end-size : end])
	t, ok := footer.table(1)
	if !ok {
		return errors.New("it has no schema")
	}
	var err error
	if r.Schema, err = readSchema(t); err != nil {
		return err
	}
	for _, at := range blocks(footer, 2) {
		message, body, err := r.at(at)
		if err == nil {
			err = r.dictionary(message, body)
		}
		if err != nil {
			return err
		}
	}
	r.batches = blocks(footer, 3)
	return nil
}

// blocks returns the offsets in one of the footer's vectors of Blocks.
func blocks(footer table, slot int) []int {
	at, n := footer.vector(slot, 24)
	out := make([]int, n)
	for i := range out {
		out[i] = int(integer(footer.b[at+24*i:at+24*i+8], false))
	}
	return out
}

// at returns the message at an offset of a file.
func (r *Reader) at(offset int) (message, body []byte, err error) {
	if offset < 0 || offset > len(r.data) {
		return nil, nil, errShort
	}
	rest := r.data[offset:]
	if message, body, err = next(&rest); errors.Is(err, io.EOF) {
		err = errShort
	}
	return message, body, err
}

var errShort = errors.New("it ends inside a message")

// ErrMoreData means that a stream's end marker is not the end of the input, as when two streams were concatenated.
var ErrMoreData = errors.New("more data follow the end of the Arrow stream: write all rows to one stream")

// endBefore returns io.EOF, unless the bytes after an end marker begin another stream.
func endBefore(rest []byte) error {
	if bytes.HasPrefix(rest, []byte(StreamMagic)) {
		return ErrMoreData
	}
	return io.EOF
}

// next cuts an encapsulated message off a stream: the continuation marker (since format version 0.15), the length of
// the metadata, the metadata and the body. It returns io.EOF at the end.
func next(stream *[]byte) (message, body []byte, err error) {
	b := *stream
	if len(b) >= 4 && binary.LittleEndian.Uint32(b) == math.MaxUint32 {
		b = b[4:]
	}
	if len(b) == 0 && len(*stream) == 0 {
		return nil, nil, io.EOF
	}
	if len(b) < 4 {
		return nil, nil, errShort
	}
	n := u32(b, 0)
	if b = b[4:]; n == 0 {
		return nil, nil, endBefore(b)
	}
	if n > len(b) {
		return nil, nil, errShort
	}
	message, b = b[:n], b[n:]
	size, err := BodyLen(message)
	if err == nil && (size < 0 || size > int64(len(b))) {
		err = errShort
	}
	if err != nil {
		return nil, nil, err
	}
	*stream = b[size:]
	return message, b[:size], nil
}

// Next returns the next record batch, or io.EOF.
func (r *Reader) Next() (b *Batch, err error) {
	defer recoverCorrupt(&err)
	var message, body []byte
	if r.stream == nil {
		if len(r.batches) == 0 {
			return nil, io.EOF
		}
		if message, body, err = r.at(r.batches[0]); err != nil {
			return nil, err
		}
		r.batches = r.batches[1:]
	}
	for message == nil {
		r.IsUnmarked = len(r.stream) == 0
		if message, body, err = next(&r.stream); err != nil {
			return nil, err
		}
		if root(message).number(1, 1, 0) == dictionaryMessage {
			if err := r.dictionary(message, body); err != nil {
				return nil, err
			}
			message = nil
		}
	}
	if b, err = r.Schema.batch(message, body, r.room); err != nil {
		return nil, err
	}
	for i := range b.Columns {
		r.attachDictionaries(&b.Columns[i])
	}
	return b, nil
}
