package transport

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
)

// Bounds on blocks.
const (
	maxColumns = 4096
	maxChains  = 65536 // per pack, and per list of chains
	maxCommits = 1024  // blocks in a commit
)

// Block is a pack's draws, continuing from the end state of the previous block. It is identified by (run, pack, index).
// The epoch records the lease under which it was produced and is not part of its identity.
type Block struct {
	Lease       LeaseRef
	Worker      PartyID // producer
	Index       uint64  // of the block in its pack, from 0
	Previous    Digest  // BlockDigest of the previous block; zero for the first
	Digest      Digest  // BlockDigest of this one
	Class       string  // replay class of the worker
	Decision    uint64  // version of the adaptation decision used
	Leapfrogs   uint64  // gradient evaluations
	Divergences uint32  // divergent transitions
	Content     Payload // encoded Content; if large, an object in Results
}

func (m *Block) fields(c *codec) {
	m.Lease.visit(c)
	c.party("Worker", &m.Worker)
	c.u64("Index", &m.Index)
	c.digest("Previous", &m.Previous)
	c.digest("Digest", &m.Digest)
	c.text("Class", &m.Class, maxText)
	c.u64("Decision", &m.Decision)
	c.u64("Leapfrogs", &m.Leapfrogs)
	c.u32("Divergences", &m.Divergences)
	m.Content.visit(c, "Content")
}

// Subject implements Sealed.
func (m *Block) Subject() Subject {
	return Subject{Channel: Draws, Run: m.Lease.Run, Pack: m.Lease.Pack, Party: m.Worker}
}

func (m *Block) id() string {
	return fmt.Sprintf("%s/%d/%d/%d", m.Lease.Run, m.Lease.Pack, m.Index, m.Lease.Epoch)
}

// check rejects a block whose digest does not match its fields.
func (m *Block) check() error {
	if want := BlockDigest(m.Lease.Run, m.Lease.Pack, m.Index, m.Previous, m.Content.Digest); m.Digest != want {
		return fmt.Errorf("field Digest: %s, the other fields give %s", m.Digest, want)
	}
	return nil
}

// BlockDigest returns the SHA-256 of, in order: the text "drey block" and a zero byte; the run ID's length (u32) and
// bytes; pack (u32); index (u64); the previous block's digest; the digest of the encoded content. Numbers are
// little-endian. Worker, epoch and class are excluded, so a block recomputed bit for bit under another lease has the
// same digest.
func BlockDigest(run RunID, pack PackID, index uint64, previous, content Digest) Digest {
	b := append([]byte("drey block\x00"), 0, 0, 0, 0)
	binary.LittleEndian.PutUint32(b[len(b)-4:], uint32(len(run)))
	b = append(b, run...)
	b = binary.LittleEndian.AppendUint32(b, uint32(pack))
	b = binary.LittleEndian.AppendUint64(b, index)
	b = append(append(b, previous[:]...), content[:]...)
	return sha256.Sum256(b)
}

// DType is the type of a column's elements.
type DType = scalar.Type

// Element types, stored little-endian. A Bool is one byte, 0 or 1.
const (
	F64  = scalar.F64
	F32  = scalar.F32
	I64  = scalar.I64
	I32  = scalar.I32
	U64  = scalar.U64
	U32  = scalar.U32
	Bool = scalar.Bool
)

// Column holds one sampler statistic or site for all draws of a block.
type Column struct {
	Name     string // statistic (as named in ArviZ) or site
	DType    DType  // element type; defaults to F64
	Elements uint32 // per draw
	Data     []byte // raw elements, [chain][draw][element]; NaN is canonical
}

func (m *Column) dtype() DType { return cmp.Or(m.DType, F64) }

func (m *Column) visit(c *codec) {
	c.text("Name", &m.Name, maxText)
	code := m.dtype().Code()
	if c.choice("DType", &code, scalar.Codes); c.mode == reading && c.err == nil {
		m.DType = scalar.Coded(code)
	}
	c.u32("Elements", &m.Elements)
	at := len(c.buf) + 4
	if c.mode == writing && c.sum != nil {
		if !c.sum.draws {
			c.sum.size += c.count("Data", len(m.Data), MaxContent, 1)
			return
		}
		m.dtype().Canonical(m.Data)
	}
	c.bytes("Data", &m.Data, MaxContent)
	if c.mode == writing && c.sum == nil && c.err == nil {
		m.dtype().Canonical(c.buf[at:])
	}
}

// CanonicalNaN rewrites every NaN in raw to one machine-independent bit pattern: positive, quiet, without payload.
func CanonicalNaN(d DType, raw []byte) { d.Canonical(raw) }

// Content is the body of a block: draws, statistics and the chains' end states. All chains have the same number of
// draws, which is fixed in advance.
type Content struct {
	Chain        uint32     // the first chain
	Chains       uint32     // number of consecutive chains
	Warmup       bool       // these are warmup draws
	First        uint64     // number of the first draw, from 0 in each phase
	Draws        uint32     // per chain
	Columns      []Column   // the seven statistics, then sites; empty in warmup unless warmup draws are saved
	StateVersion uint32     // format version of States
	States       []EndState // one per chain
}

// EndState is a chain's state after a block, sufficient to produce the next block.
type EndState struct {
	Bytes []byte
}

func (m *Content) fields(c *codec) {
	c.u32("Chain", &m.Chain)
	c.u32("Chains", &m.Chains)
	c.flag("Warmup", &m.Warmup)
	c.u64("First", &m.First)
	c.u32("Draws", &m.Draws)
	list(c, "Columns", &m.Columns, maxColumns, func(c *codec, col *Column) { col.visit(c) })
	c.u32("StateVersion", &m.StateVersion)
	list(c, "States", &m.States, maxChains, func(c *codec, s *EndState) { c.bytes("Bytes", &s.Bytes, MaxContent) })
}

func (m *Content) check() error {
	if uint64(len(m.States)) != uint64(m.Chains) {
		return fmt.Errorf("field States: %d states of %d chains", len(m.States), m.Chains)
	}
	rows := uint64(m.Chains) * uint64(m.Draws)
	for _, col := range m.Columns {
		have, width := uint64(len(col.Data)), uint64(col.Elements)*uint64(col.dtype().Size())
		if rows > MaxContent || width > MaxContent || have != rows*width {
			return fmt.Errorf("column %s: %d bytes for %d chains, %d draws and %d elements", col.Name, have, m.Chains, m.Draws, col.Elements)
		}
	}
	return nil
}

// LedgerEntry is a block whose bytes are durable.
type LedgerEntry struct {
	Lease    LeaseRef
	Index    uint64
	Previous Digest // of the previous block
	Digest   Digest // of this one
	Decision uint64 // version of the adaptation decision used
	Segment  string // segment that stores the block
	Size     uint64 // in bytes
}

func (m *LedgerEntry) visit(c *codec) {
	m.Lease.visit(c)
	c.u64("Index", &m.Index)
	c.digest("Previous", &m.Previous)
	c.digest("Digest", &m.Digest)
	c.u64("Decision", &m.Decision)
	c.text("Segment", &m.Segment, maxText)
	c.u64("Size", &m.Size)
}

// Commit asks the coordinator to add a sink's durable blocks to the ledger. Reply: CommitReply.
type Commit struct {
	Command Command
	Entries []LedgerEntry
}

func (m *Commit) fields(c *codec) {
	m.Command.visit(c)
	list(c, "Entries", &m.Entries, maxCommits, func(c *codec, e *LedgerEntry) { e.visit(c) })
}

// Subject implements Sealed.
func (m *Commit) Subject() Subject { return control(m, m.Command.Party) }

// Verdict is the ledger's response to an entry. Every verdict except Wait is final, so the block's message can be
// acknowledged.
type Verdict uint8

// The verdicts.
const (
	Entered Verdict = iota // the block is in the ledger, now or already
	Stale                  // its lease has been fenced off
	Forked                 // the ledger has a different block at this index or the previous one
	Wait                   // the previous block is not in the ledger yet: retry
	Unknown                // no such run or pack
	verdicts
)

// CommitReply has a verdict for each entry, in the same order.
type CommitReply struct {
	Verdicts []Verdict
}

func (m *CommitReply) fields(c *codec) {
	list(c, "Verdicts", &m.Verdicts, maxCommits, func(c *codec, v *Verdict) { c.choice("Verdict", (*uint8)(v), uint8(verdicts)) })
}

// Committed reports the ledger's progress to a worker, which may then send more blocks.
type Committed struct {
	Worker    PartyID // lease holder
	Lease     LeaseRef
	Committed uint64 // blocks of the pack in the ledger
	Head      Digest // digest of the last block, zero if none
	Target    uint64 // current target, in draws per chain
}

func (m *Committed) fields(c *codec) {
	c.party("Worker", &m.Worker)
	m.Lease.visit(c)
	c.u64("Committed", &m.Committed)
	c.digest("Head", &m.Head)
	c.u64("Target", &m.Target)
}

// Subject implements Sealed.
func (m *Committed) Subject() Subject { return Subject{Channel: Notices, Party: m.Worker} }
