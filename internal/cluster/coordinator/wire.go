package coordinator

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/format/fields"
)

// CommandVersion is the command format on disk and on the wire, stored in the first byte.
const CommandVersion uint8 = 2

// EncodeCommand encodes a command as its version, kind and fields.
func EncodeCommand(cmd Command) []byte {
	c := coder{fields.Coder{Out: []byte{CommandVersion, uint8(cmd.kind())}}}
	cmd.code(&c)
	return c.Out
}

// DecodeCommand is the inverse of EncodeCommand. It accepts only the canonical encoding.
func DecodeCommand(b []byte) (Command, error) {
	c := coder{fields.Coder{In: b, Reading: true}}
	var version, k uint8
	c.U8(&version)
	c.U8(&k)
	if c.Err == nil && version != CommandVersion {
		return nil, fmt.Errorf("a command has version %d, this program reads %d: run the same version everywhere", version, CommandVersion)
	}
	cmd := newCommand(kind(k))
	if cmd == nil {
		c.Fail(fmt.Errorf("kind %d is unknown", k))
		return nil, c.finish("a command")
	}
	cmd.code(&c)
	if err := c.finish("a command"); err != nil {
		return nil, err
	}
	return cmd, nil
}

// newCommand returns a zero command of kind k, or nil if k is unknown.
func newCommand(k kind) Command {
	all := []Command{
		kindSubmit: new(Submit), kindStop: new(Stop), kindResume: new(Resume), kindExtend: new(Extend),
		kindRegister: new(Register), kindAcquire: new(Acquire), kindRenew: new(Renew), kindRelease: new(Release),
		kindDrain: new(Drain), kindCommit: new(Commit), kindDecide: new(Decide), kindFail: new(Fail), kindTick: new(Tick),
		kindTimed: new(Timed), kindCompiled: new(Compiled), kindMove: new(Move),
		kindRemove: new(Remove), kindCleared: new(Cleared),
		kindKeepData: new(KeepData), kindDropData: new(DropData), kindAssign: new(Assign), kindFetched: new(Fetched),
	}
	if int(k) >= len(all) {
		return nil
	}
	return all[k]
}

func (s *Step) code(c *coder) {
	c.U32(&s.Draws)
	var barrier uint8
	if s.Barrier {
		barrier = closedBarrier
		if s.Open {
			barrier = openBarrier
		}
	}
	c.U8(&barrier)
	if barrier > openBarrier {
		c.Fail(fmt.Errorf("unknown barrier kind %d", barrier))
	}
	s.Barrier, s.Open = barrier != 0, barrier == openBarrier
}

// Encoded barrier kinds; 0 means no barrier.
const (
	closedBarrier = 1
	openBarrier   = 2
)

func (c *coder) steps(v *[]Step) { list(c, v, MaxWarmup, func(s *Step) { s.code(c) }) }

func (s *Spec) code(c *coder) {
	c.U32(&s.Packs)
	c.steps(&s.Warmup)
	c.U32(&s.BlockDraws)
	c.U64(&s.Draws)
	c.U32(&s.CheckEvery)
	c.U32(&s.LeaseMillis)
	c.U32(&s.LateMillis)
	list(c, &s.Classes, MaxClasses, func(v *string) { c.Text(v, MaxClass) })
	c.Text(&s.Engine, MaxClass)
	c.U32(&s.Width)
	c.Bytes(&s.Manifest, MaxManifest)
}

func (t *Tenure) code(c *coder) {
	c.run(&t.Run)
	c.U32(&t.Pack)
	c.epoch(&t.Epoch)
}

func (b *Entry) code(c *coder) {
	b.Tenure.code(c)
	c.U32(&b.K)
	c.Fixed(b.Prev[:])
	c.Fixed(b.Digest[:])
	c.U32(&b.Decisions)
	c.Bytes(&b.Report, MaxReport)
}

func (x *Submit) code(c *coder) {
	c.run(&x.Run)
	x.Spec.code(c)
	c.optional(&x.Allowed)
}

func (x *Stop) code(c *coder) {
	c.Fixed(x.ID[:])
	c.run(&x.Run)
	at := uint64(x.At)
	if c.optional(&at); at > uint64(Following) {
		c.Fail(fmt.Errorf("invalid stopping position %d", at))
	}
	x.At = StopAt(at)
}

func (x *Resume) code(c *coder) {
	c.Fixed(x.ID[:])
	c.run(&x.Run)
	c.optional(&x.Allowed)
}

func (x *Extend) code(c *coder) {
	c.Fixed(x.ID[:])
	c.run(&x.Run)
	c.U64(&x.Target)
	c.optional(&x.Allowed)
}

func (x *Register) code(c *coder) {
	c.worker(&x.Worker)
	c.U64(&x.Incarnation)
	c.Text(&x.Class, MaxClass)
	c.U32(&x.Width)
}

func (x *Acquire) code(c *coder) {
	c.worker(&x.Worker)
	c.U64(&x.Incarnation)
	c.U64(&x.Number)
	c.U32(&x.Want)
	c.optional(&x.Slots)
}

func (x *Compiled) code(c *coder) {
	c.run(&x.Run)
	c.U32(&x.Millis)
}

func (x *Move) code(c *coder) {
	c.run(&x.Run)
	c.U32(&x.Number)
	c.Text(&x.From, MaxClass)
	c.Text(&x.To, MaxClass)
	c.U64(&x.Least)
	c.U64(&x.Most)
}

func (x *Renew) code(c *coder) { list(c, &x.Workers, MaxBatch, c.worker) }

func (x *Release) code(c *coder) {
	c.worker(&x.Worker)
	list(c, &x.Leases, MaxBatch, func(t *Tenure) { t.code(c) })
}

func (x *Drain) code(c *coder) { c.worker(&x.Worker) }

func (x *Commit) code(c *coder) { list(c, &x.Entries, MaxBatch, func(b *Entry) { b.code(c) }) }

func (x *Decide) code(c *coder) {
	c.run(&x.Run)
	c.U32(&x.K)
	c.Fixed(x.Inputs[:])
	c.Bytes(&x.Payload, MaxPayload)
	c.Bool(&x.Replan)
	c.steps(&x.Rest)
	var flags uint8
	if x.Stop {
		flags |= decideStops
	}
	if len(x.Excluded) > 0 {
		flags |= decideExcludes
	}
	c.U8(&flags)
	if flags > decideStops|decideExcludes {
		c.Fail(fmt.Errorf("the flags of a decision are %d", flags))
	}
	x.Stop = flags&decideStops != 0
	if flags&decideExcludes == 0 {
		return
	}
	if list(c, &x.Excluded, MaxPacks, c.U32); len(x.Excluded) == 0 {
		c.Fail(errors.New("a decision has an empty list of excluded packs"))
	}
}

// Encoded flags of a decision.
const (
	decideStops    = 1
	decideExcludes = 2
)

func (x *Fail) code(c *coder) {
	x.Tenure.code(c)
	c.Text(&x.Reason, MaxReason)
}

func (x *Tick) code(c *coder) {
	c.U64(&x.Term)
	c.U64(&x.Total)
}

func (x *Timed) code(c *coder) {
	c.U64(&x.Term)
	c.U64(&x.Total)
	var k uint8
	if !c.Reading {
		k = uint8(x.Command.kind())
	}
	c.U8(&k)
	if c.Reading {
		if x.Command = newCommand(kind(k)); x.Command == nil || kind(k) == kindTimed {
			c.Fail(fmt.Errorf("kind %d is unknown, or has no time", k))
			return
		}
	}
	x.Command.code(c)
}
