package transport

import (
	"fmt"
	"strings"
)

// Copy asks another coordinator to store blocks durably; a block counts once a majority has done so. The contents are
// as in the workers' messages: inline, or objects in Results. Reply: Copied.
type Copy struct {
	To     PartyID
	Blocks []Block
}

func (m *Copy) fields(c *codec) {
	c.party("To", &m.To)
	blocks(c, &m.Blocks)
}

func (m *Copy) check() error { return checkBlocks(m.Blocks) }

// Subject implements Sealed.
func (m *Copy) Subject() Subject { return addressed(Copies, m, m.To) }

// Copied says which blocks of a Copy are durable now, in the same order.
type Copied struct {
	Durable []bool
}

func (m *Copied) fields(c *codec) {
	list(c, "Durable", &m.Durable, maxCommits, func(c *codec, v *bool) { c.flag("Durable", v) })
}

// Fetch asks another coordinator for committed blocks of a run. Reply: Fetched.
type Fetch struct {
	To    PartyID
	Run   RunID
	Wants []Want
}

// Want is a range of consecutive blocks of a pack.
type Want struct {
	Pack        PackID
	From, Until uint64 // half-open range of block indexes
}

func (m *Fetch) fields(c *codec) {
	c.party("To", &m.To)
	c.run("Run", &m.Run)
	list(c, "Wants", &m.Wants, maxCommits, func(c *codec, w *Want) {
		c.pack("Pack", &w.Pack)
		c.u64("From", &w.From)
		c.u64("Until", &w.Until)
	})
}

// Subject implements Sealed.
func (m *Fetch) Subject() Subject { return addressed(Copies, m, m.To) }

// Fetched holds the requested blocks that the recipient of a Fetch has, up to the message size limit. A content too
// large to inline is an object in Outcome. The epoch, worker, class and decision are not the blocks' original ones,
// which the ledger does not keep.
type Fetched struct {
	Blocks []Block
}

func (m *Fetched) fields(c *codec) { blocks(c, &m.Blocks) }

func (m *Fetched) check() error { return checkBlocks(m.Blocks) }

func blocks(c *codec, v *[]Block) {
	list(c, "Blocks", v, maxCommits, func(c *codec, b *Block) { b.fields(c) })
}

func checkBlocks(list []Block) error {
	for i := range list {
		if err := list[i].check(); err != nil {
			return fmt.Errorf("block %d: %w", i, err)
		}
	}
	return nil
}

// maxOverhead bounds a block's encoded size excluding its content and strings: 8 numbers, 4 digests and the lengths.
const maxOverhead = 256

// Batch returns how many leading blocks of list fit in one message, at least one unless list is empty.
func Batch(list []*Block) int {
	room := MaxMessage - maxOverhead
	for i, b := range list {
		room -= maxOverhead + len(b.Lease.Run) + len(b.Worker) + len(b.Class) + len(b.Content.Inline)
		if i == maxCommits || i > 0 && room < 0 {
			return i
		}
	}
	return len(list)
}

// Reads asks another coordinator whether it can read the leader's decisions up to a format. Format 1 added
// coordinator.Assign, and format 2 requests. Reply: Done, or an error of kind Invalid.
type Reads struct {
	To   PartyID
	Form uint32
}

func (m *Reads) fields(c *codec) {
	c.party("To", &m.To)
	c.u32("Form", &m.Form)
}

// Subject implements Sealed.
func (m *Reads) Subject() Subject { return addressed(Copies, m, m.To) }

// Join asks the leader to admit a coordinator to the group, replacing a member of the same name that lost its disk.
// Reply: Done, once it is a voter.
type Join struct {
	Command Command // of the joining coordinator
	Address string  // its Raft address, HOST:PORT
}

func (m *Join) fields(c *codec) {
	m.Command.visit(c)
	c.text("Address", &m.Address, 4*MaxToken)
}

// Subject implements Sealed.
func (m *Join) Subject() Subject { return control(m, m.Command.Party) }

// addressed returns the subject of a request to a specific party.
func addressed(channel Channel, m Message, to PartyID) Subject {
	return Subject{Channel: channel, Verb: strings.ToLower(NameOf(m)), Party: to}
}
