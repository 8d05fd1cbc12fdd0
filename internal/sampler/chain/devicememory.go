package chain

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/compiler/tile"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// Packing says how much of a pack's work one call of its program holds in memory.
type Packing struct {
	Batch int // chains per call, as in Config
	Tiles int // parts in which long sums over rows are computed; 0 means whole
}

const (
	// narrowestUntiled is the batch size below which rows are tiled first. Wider batches of many rows fill a device even
	// after halving, and keep the faster forms of scatter-adds, which need whole index arrays. It is two warps.
	narrowestUntiled = 64
	// The number of tiles grows by tileGrowth up to maxTiles. Each is an iteration of a loop within every gradient.
	tileGrowth = 4
	maxTiles   = 64
	// usablePercent of a device's memory is planned. The rest is for code, libraries' workspaces and the gaps
	// between small arrays. The engine counts the gaps that a program's temporaries leave (engine.Sized).
	usablePercent = 90
)

// Smaller returns the next packing of a model's programs, which needs less memory. ok is false if there is none.
func (s Packing) Smaller(b *bundle.Bundle) (next Packing, ok bool) {
	switch {
	case s.Batch <= narrowestUntiled && s.Tiles < maxTiles && tile.Applies(b.LogDensity.Body):
		return Packing{s.Batch, max(1, s.Tiles) * tileGrowth}, true
	case s.Batch > 1:
		return Packing{(s.Batch + 1) / 2, s.Tiles}, true
	}
	return s, false
}

// Size is proportional to the elements of a call's largest arrays. It decreases with each call of Smaller.
func (s Packing) Size() float64 { return float64(max(1, s.Batch)) / float64(max(1, s.Tiles)) }

// String describes the packing for users.
func (s Packing) String() string {
	text := "1 chain at a time"
	if s.Batch > 1 {
		text = fmt.Sprintf("%d chains at a time", s.Batch)
	}
	if s.Tiles > 1 {
		text += fmt.Sprintf(", with the rows in %d tiles", s.Tiles)
	}
	return text
}

// With returns the configuration with a packing.
func (c Config) With(s Packing) Config {
	c.Batch, c.tiles = s.Batch, s.Tiles
	return c
}

// Packing returns the packing that the program was compiled for. Worker.Advance takes that many chains.
func (p *Program) Packing() Packing { return Packing{p.cfg.Batch, p.cfg.tiles} }

// Inputs are the arguments of Compile that describe the model.
type Inputs struct {
	Bundle  *bundle.Bundle
	Columns []dataset.Column
	Starts  []Start
}

// CompileToFit is Compile with the largest packing, from cfg's down, whose planned memory fits in the engine's devices
// when that many Workers are spread over them. Its error matches engine.ErrOutOfMemory if none does.
func CompileToFit(eng engine.Engine, in Inputs, cfg Config, workers int) (*Program, error) {
	devices := engine.DevicesOf(eng)
	for {
		p, err := Compile(eng, in.Bundle, in.Columns, cfg, in.Starts)
		budget := devices.Memory * usablePercent / 100
		if err == nil && p.pass != nil && p.resident == nil { // a resident table counts among the chains' own memory
			budget -= devices.Memory / pass.DeviceShare
		}
		var round int64
		if err == nil && devices.Count > 0 && budget > 0 {
			if round, err = p.roundBytes(); err != nil {
				p, err = nil, errors.Join(err, p.Close())
			}
		}
		if devices.Count == 0 || err == nil && budget == 0 || err != nil && !errors.Is(err, engine.ErrOutOfMemory) {
			return p, err
		}
		from, shrink := Packing{cfg.Batch, cfg.tiles}, 1.0
		if err == nil {
			need, data := p.deviceBytes((workers+devices.Count-1)/devices.Count, round)
			if need <= budget {
				return p, nil
			}
			if err = p.Close(); err != nil {
				return nil, err
			}
			if data >= budget {
				return nil, tooLarge(fmt.Errorf("its programs hold %s of data", phrase.Bytes(data)), devices, in.Bundle)
			}
			err, shrink = fmt.Errorf("even %s needs %s", from, phrase.Bytes(need)), float64(budget-data)/float64(need-data)
		}
		next, ok := from.Smaller(in.Bundle)
		if !ok {
			return nil, tooLarge(err, devices, in.Bundle)
		}
		for ok && next.Size() > shrink*from.Size() { // skip compilations that cannot fit even if memory shrinks in proportion
			next, ok = next.Smaller(in.Bundle)
		}
		cfg = cfg.With(next)
	}
}

// tooLarge is the error for a model that no packing fits.
func tooLarge(why error, d engine.Devices, b *bundle.Bundle) error {
	has, remedy := "", "--share-rows yes, which spreads the rows over the devices and streams the rest"
	if b.Surrogate != nil { // its passes do that already, but a subsampling kernel also holds every row that is in memory
		remedy = "a --memory below the size of the data, so that the rows are streamed"
	}
	if d.Memory > 0 {
		has = fmt.Sprintf(", and a device has %s", phrase.Bytes(d.Memory))
	}
	return fmt.Errorf("%w: %v%s: try %s, a larger --gpu-memory if no other process holds the rest, or --engine wasm", engine.ErrOutOfMemory, why, has, remedy)
}

// roundBytes returns the memory of a RoundSession; 0 without a lockstep warmup. XLA keeps compiled programs on disk, so
// the warmup does not compile them again.
func (p *Program) roundBytes() (bytes int64, _ error) {
	if !p.cfg.Kernel.Traits().Lockstep {
		return 0, nil
	}
	rounds, err := p.NewRounds(1)
	if err != nil {
		return 0, err
	}
	for _, f := range rounds.programs {
		bytes = max(bytes, f.SessionBytes())
	}
	return bytes, rounds.Close()
}

// deviceBytes returns the memory that a device needs for some Workers and for the sessions that all Workers share, and
// how much of that is data. During a lockstep warmup, a session of round bytes replaces each Worker.
func (p *Program) deviceBytes(workers int, round int64) (need, data int64) {
	f := p.Footprint()
	for i := range p.layout.params { // a second set of buffers is read while the first is filled
		f.Worker += int64(p.lanes() * p.layout.size(i))
	}
	f.Worker -= int64(p.lanes()) * f.Chain
	// The start program frees its large sessions before the chains run, but another pack may be starting meanwhile.
	return f.Shared + int64(workers)*max(f.Worker, round), int64(workers * (p.run.DataBytes() + p.transform.DataBytes()))
}
