package transport

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
)

// Digest is a SHA-256.
type Digest [32]byte

// DigestOf returns the SHA-256 of data.
func DigestOf(data []byte) Digest { return sha256.Sum256(data) }

// String returns the digest in hexadecimal.
func (d Digest) String() string { return hex.EncodeToString(d[:]) }

// MaxInline is the size in bytes of the largest payload that is sent inline.
const MaxInline = 512 << 10

// Payload holds bytes inline or, if they are too large, refers to them in an object store.
type Payload struct {
	Size   uint64 // bytes
	Digest Digest // of the bytes
	Inline []byte // the bytes; empty when they are an object
	known  bool   // Digest was computed from these bytes in this process
	// message is the unencoded message, which replaces the bytes within a process; otherwise nil.
	message Message
}

// Pack returns a payload for data: inline if it has at most MaxInline bytes, else put into objects. The payload shares the
// memory of data.
func Pack(ctx context.Context, objects Objects, data []byte) (Payload, error) {
	if len(data) <= MaxInline {
		return Payload{Size: uint64(len(data)), Digest: DigestOf(data), known: true, Inline: data}, nil
	}
	name, err := objects.Put(ctx, data)
	return Payload{Size: uint64(len(data)), Digest: name, known: true}, err
}

// Enclose returns a payload that holds m unencoded, for a Direct transport. m must not be modified afterwards. The
// digest is that of the encoding, and NaNs are made canonical. If draws is false the digest omits column data, for
// cases where the chains' end states suffice to distinguish blocks.
func Enclose(m Message, draws bool) (Payload, error) {
	digest, size, err := digested(m, draws)
	return Payload{Size: uint64(size), Digest: digest, message: m}, err
}

// Message returns the enclosed message, or decodes the payload after verifying its digest. It accepts at most limit
// bytes.
func (p *Payload) Message(ctx context.Context, objects Objects, limit int64) (Message, error) {
	if p.message != nil && p.Size <= uint64(limit) {
		return p.message, nil
	}
	data, err := p.Unpack(ctx, objects, limit)
	if err != nil {
		return nil, err
	}
	return Decode(data)
}

// IsObject reports whether the bytes are an object.
func (p *Payload) IsObject() bool { return p.Size > 0 && len(p.Inline) == 0 && p.message == nil }

// Unpack returns the payload's bytes after verifying their digest. It accepts at most limit bytes.
func (p *Payload) Unpack(ctx context.Context, objects Objects, limit int64) ([]byte, error) {
	switch {
	case p.Size > uint64(limit):
		return nil, Errorf(Invalid, "payload", "%d bytes, at most %d are accepted here", p.Size, limit)
	case uint64(len(p.Inline)) == p.Size:
		if !p.known && DigestOf(p.Inline) != p.Digest {
			return nil, Errorf(Corrupt, "payload", "the bytes do not match digest %s", p.Digest)
		}
		return p.Inline, nil
	}
	data, err := objects.Get(ctx, p.Digest, limit)
	if err == nil && uint64(len(data)) != p.Size {
		err = Errorf(Corrupt, "payload", "object %s has %d bytes, its message says %d", p.Digest, len(data), p.Size)
	}
	return data, err
}

func (p *Payload) visit(c *codec, name string) {
	outer := c.where
	c.where += name + "."
	c.u64("Size", &p.Size)
	c.digest("Digest", &p.Digest)
	if c.mode == writing && p.message != nil {
		c.fail("Inline", "a message that is not encoded stays within its process")
	}
	c.bytes("Inline", &p.Inline, MaxInline)
	if c.mode != describing && c.err == nil && len(p.Inline) != 0 && uint64(len(p.Inline)) != p.Size {
		c.fail("Inline", "%d bytes, Size says %d", len(p.Inline), p.Size)
	}
	c.where = outer
}
