package transport

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"reflect"
	"strings"
)

// Version is the wire format version. A program reads only messages of its own version. Changing a meaning or an
// encoding increments it. Adding a message type, or a trailing list that is omitted when empty, does not.
const Version = 1

// magic is the first byte of every message: no text and no JSON begins with it.
const magic = 0xD5

const (
	headerBytes   = 4 // magic u8, version u8, type u16
	checksumBytes = 4 // CRC-32C of all before it
)

// MaxMessage is the maximum encoded message size in bytes. NATS allows 1 MiB including headers.
const MaxMessage = 768 << 10

// MaxContent is the largest encoded content of a block or of moments, which may travel as an object.
const MaxContent = 1 << 30

// Message is one of the messages of this package, as a pointer to its struct.
type Message interface {
	fields(c *codec)
}

// Sealed is a Message that is published or sent as a request, as opposed to a reply or the content of another message.
type Sealed interface {
	Message
	// Subject returns the message's subject. Open rejects it on any other.
	Subject() Subject
}

// consistent is a Message whose fields depend on one another.
type consistent interface {
	check() error
}

// identified is a Sealed with an ID for the transport's deduplication.
type identified interface {
	id() string
}

// Type is the number of a message on the wire.
type Type uint16

// messageTypes maps each Type to its constructor. Numbers are never reused: 59, 70, 71, 75, 76, 78 and 79 are retired.
var messageTypes = map[Type]func() Message{
	1: func() Message { return new(Done) }, 2: func() Message { return new(Failure) },
	10: func() Message { return new(Register) }, 11: func() Message { return new(Lease) }, 12: func() Message { return new(LeaseReply) },
	13: func() Message { return new(Renew) }, 14: func() Message { return new(RenewReply) }, 15: func() Message { return new(Release) },
	16: func() Message { return new(LeaseExpired) }, 17: func() Message { return new(Drain) },
	20: func() Message { return new(Block) }, 21: func() Message { return new(Content) }, 22: func() Message { return new(Commit) },
	23: func() Message { return new(CommitReply) }, 24: func() Message { return new(Committed) },
	25: func() Message { return new(Copy) }, 26: func() Message { return new(Copied) }, 27: func() Message { return new(Fetch) },
	28: func() Message { return new(Fetched) }, 29: func() Message { return new(Join) },
	30: func() Message { return new(Moments) }, 32: func() Message { return new(Decision) },
	33: func() Message { return new(Catchup) }, 34: func() Message { return new(CatchupReply) },
	40: func() Message { return new(Submit) }, 41: func() Message { return new(Submitted) }, 42: func() Message { return new(Stop) },
	43: func() Message { return new(Extend) }, 44: func() Message { return new(Resume) }, 45: func() Message { return new(DrainWorker) },
	46: func() Message { return new(RunEnd) }, 47: func() Message { return new(Manifest) },
	48: func() Message { return new(Remove) },
	50: func() Message { return new(Status) }, 51: func() Message { return new(RunStatus) }, 52: func() Message { return new(Runs) },
	53: func() Message { return new(RunList) }, 54: func() Message { return new(Workers) }, 55: func() Message { return new(WorkerList) },
	56: func() Message { return new(Heartbeat) }, 57: func() Message { return new(Pull) }, 58: func() Message { return new(Pulled) },
	60: func() Message { return new(LogRecord) },
	61: func() Message { return new(PutData) }, 62: func() Message { return new(DropData) }, 63: func() Message { return new(GetData) },
	64: func() Message { return new(DataSets) }, 65: func() Message { return new(DataSetList) },
	66: func() Message { return new(Sharers) }, 67: func() Message { return new(SharerList) },
	68: func() Message { return new(HoldRows) }, 69: func() Message { return new(Holding) },
	72: func() Message { return new(Holdings) }, 73: func() Message { return new(HoldingList) },
	74: func() Message { return new(Reads) },
	77: func() Message { return new(MemoryUse) },
	80: func() Message { return new(OpenPage) }, 81: func() Message { return new(LookPage) }, 82: func() Message { return new(PageLink) },
	83: func() Message { return new(JobResult) },
	84: func() Message { return new(CallRows) }, 85: func() Message { return new(CallResult) },
	86: func() Message { return new(BackUp) }, 87: func() Message { return new(Restore) },
	88: func() Message { return new(Troubles) },
	89: func() Message { return new(Derive) },
	90: func() Message { return new(ReadFile) }, 91: func() Message { return new(Chunk) },
	92: func() Message { return new(Costs) },
}

// typeNumbers is the inverse of messageTypes.
var typeNumbers = func() map[reflect.Type]Type {
	out := map[reflect.Type]Type{}
	for n, make := range messageTypes {
		out[reflect.TypeOf(make())] = n
	}
	return out
}()

// TypeOf returns the number of a message's type.
func TypeOf(m Message) Type { return typeNumbers[reflect.TypeOf(m)] }

// NameOf returns the name of a message's struct.
func NameOf(m Message) string { return reflect.TypeOf(m).Elem().Name() }

// limit returns the largest encoding of a message in bytes.
func limit(m Message) int {
	switch m.(type) {
	case *Content, *Manifest:
		return MaxContent
	}
	return MaxMessage
}

// strict reports whether a message must be understood in full, because it determines draws or orders a change. The
// others may end in fields of a later version, which are skipped.
func strict(m Message) bool {
	switch m.(type) {
	case *Manifest, *Content, *Block, *Moments, *Decision, *CatchupReply, *Copy, *BackUp, *Restore, *Fetched, *Commit, *Join,
		*CallRows, *Derive,
		*Submit, *Stop, *Extend, *Resume, *Remove, *DrainWorker, *Pull, *ReadFile, *PutData, *DropData:
		return true
	}
	return false
}

// Encode returns the canonical wire encoding of a message. An error has kind Invalid and names the field that is too
// long or inconsistent.
func Encode(m Message) ([]byte, error) {
	c := codec{mode: writing, buf: make([]byte, 0, encoded(m))}
	if err := c.message(m); err != nil {
		return nil, err
	}
	out := binary.LittleEndian.AppendUint32(c.buf, crc32.Checksum(c.buf, castagnoli))
	if err := fits(m, len(out)); err != nil {
		return nil, err
	}
	return out, nil
}

// digested returns the digest of a message's wire form, with or without the data of columns, and its length.
func digested(m Message, draws bool) (digest Digest, size int, err error) {
	s := &sum{draws: draws, sha: sha256.New()}
	c := codec{mode: writing, buf: make([]byte, 0, 2*small), sum: s}
	if err := c.message(m); err != nil {
		return digest, 0, err
	}
	s.add(c.buf)
	s.add(binary.LittleEndian.AppendUint32(nil, s.crc))
	s.sha.Sum(digest[:0])
	return digest, s.size, fits(m, s.size)
}

// message writes a message without its checksum.
func (c *codec) message(m Message) error {
	c.buf = append(c.buf, magic, Version)
	c.buf = binary.LittleEndian.AppendUint16(c.buf, uint16(TypeOf(m)))
	if s, ok := m.(consistent); ok {
		if err := s.check(); err != nil {
			return Errorf(Invalid, "encode "+NameOf(m), "%w", err)
		}
	}
	if m.fields(c); c.err != nil {
		return &Error{Kind: Invalid, Op: "encode " + NameOf(m), Err: c.err}
	}
	return nil
}

// fits returns an error if size exceeds the message's limit.
func fits(m Message, size int) error {
	if size > limit(m) {
		return Errorf(Invalid, "encode "+NameOf(m), "the message has %d bytes, at most %d", size, limit(m))
	}
	return nil
}

// encoded estimates a message's encoded size, so that a large one needs a single allocation.
func encoded(m Message) int {
	const rest = 1024 // allowance for the small fields
	switch m := m.(type) {
	case *Block:
		return rest + len(m.Content.Inline)
	case *Chunk:
		return rest + len(m.Data.Inline)
	case *Content:
		n := rest
		for i := range m.Columns {
			n += len(m.Columns[i].Data) + len(m.Columns[i].Name) + 16
		}
		for i := range m.States {
			n += len(m.States[i].Bytes) + 4
		}
		return n
	}
	return rest / 4
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Decode decodes a message. It never panics. An error has kind Corrupt and names the problem: truncated, too long,
// damaged, another version, an unknown type or an invalid field. Byte slices in the message alias b.
func Decode(b []byte) (Message, error) {
	m, err := decode(b)
	if err != nil {
		return nil, &Error{Kind: Corrupt, Op: "decode", Err: err}
	}
	return m, nil
}

func decode(b []byte) (Message, error) {
	switch {
	case len(b) < headerBytes+checksumBytes:
		return nil, fmt.Errorf("the message is truncated: %d bytes", len(b))
	case b[0] != magic:
		return nil, fmt.Errorf("not a drey message: it begins with byte %#02x", b[0])
	case b[1] != Version:
		return nil, fmt.Errorf("a message of version %d, this program reads version %d: run the same version of drey everywhere", b[1], Version)
	}
	t := Type(binary.LittleEndian.Uint16(b[2:]))
	newMessage, ok := messageTypes[t]
	if !ok {
		return nil, fmt.Errorf("a message of unknown type %d: run the same version of drey everywhere", t)
	}
	m := newMessage()
	if len(b) > limit(m) {
		return nil, fmt.Errorf("%s: the message has %d bytes, at most %d", NameOf(m), len(b), limit(m))
	}
	body := b[:len(b)-checksumBytes]
	if crc32.Checksum(body, castagnoli) != binary.LittleEndian.Uint32(b[len(body):]) {
		return nil, fmt.Errorf("%s: the checksum is wrong: the message is damaged or truncated", NameOf(m))
	}
	c := codec{mode: reading, buf: body[headerBytes:]}
	m.fields(&c)
	if c.err != nil {
		return nil, fmt.Errorf("%s: %w", NameOf(m), c.err)
	}
	if len(c.buf) > 0 && strict(m) {
		return nil, fmt.Errorf("%s: %d bytes after its end, which may be fields of a later version: upgrade drey here", NameOf(m), len(c.buf))
	}
	if s, ok := m.(consistent); ok {
		if err := s.check(); err != nil {
			return nil, fmt.Errorf("%s: %w", NameOf(m), err)
		}
	}
	return m, nil
}

// Seal encodes a message for its subject.
func Seal(m Sealed) (Envelope, error) {
	payload, err := Encode(m)
	if err != nil {
		return Envelope{}, err
	}
	e := Envelope{Subject: m.Subject(), Payload: payload}
	if i, ok := m.(identified); ok {
		e.ID = i.id()
	}
	return e, e.Subject.Check()
}

// Direct is an in-process Transport that carries the unencoded messages that Hand returns. Neither sender nor receiver
// may then modify a message or anything that it refers to.
type Direct interface {
	Transport
	Direct()
}

// Hand returns a message's envelope for t: sealed, or holding the message itself if t is Direct.
func Hand(t Transport, m Sealed) (Envelope, error) {
	if _, ok := t.(Direct); !ok {
		return Seal(m)
	}
	e := Envelope{Subject: m.Subject(), message: m}
	if i, ok := m.(identified); ok {
		e.ID = i.id()
	}
	return e, e.Subject.Check()
}

// Open decodes an envelope. If the message's subject differs from the envelope's, the sender is not who the message
// claims, and the error has kind Refused.
func Open(e Envelope) (Sealed, error) {
	if e.message != nil {
		return e.message, nil
	}
	m, err := Decode(e.Payload)
	if err != nil {
		return nil, err
	}
	s, ok := m.(Sealed)
	if !ok {
		return nil, Errorf(Refused, "open", "%s arrived on the unexpected subject %s", NameOf(m), e.Subject)
	}
	if s.Subject() != e.Subject {
		return nil, Errorf(Refused, "open", "%s for %s arrived on %s", NameOf(m), s.Subject(), e.Subject)
	}
	return s, nil
}

// control returns the subject of a control request, whose verb is the message's name.
func control(m Message, from PartyID) Subject {
	return Subject{Channel: Control, Verb: strings.ToLower(NameOf(m)), Party: from}
}

// Fields describes the fields of a message in the order in which they are encoded.
func Fields(m Message) []Field {
	c := codec{mode: describing}
	m.fields(&c)
	return c.doc
}

// Messages returns an empty message of every type, keyed by number.
func Messages() map[Type]Message {
	out := map[Type]Message{}
	for n, make := range messageTypes {
		out[n] = make()
	}
	return out
}
