// Package dispatch divides a prepared run into the packs and blocks that a coordinator leases, and describes them in a manifest:
// for the worker in this process (local.go), or for a cluster (cluster.go).
package dispatch

import (
	"encoding/json"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// How a local run is divided into blocks. None of this changes the draws.
const (
	blockSeconds  = 0.5     // rough maximum duration of a block
	maxRuleBlocks = 1 << 22 // blocks up to the limit on draws; a coordinator takes four times as many
	blockBytes    = 2 << 20 // target size of a block, which makes per-block costs negligible
	minBlockRows  = 128     // minimum draws per chain and block, within maxRowBytes; a state is about 20 draws long
	maxRowBytes   = 16 << 20
	largeRow      = 4 << 10   // above this draw size blocks get longer, since each carries a state
	hugeRow       = 256 << 10 // above this one they have a minimum length, however long a draw takes
	minHugeRows   = 4         // draws, even beyond maxRowBytes; after warmup a state is about as long
	minHugeWarmup = 32        // transitions; in warmup a state is about 20 draws long
	leaseMillis   = 3_600_000 // the worker never outlives its coordinator
)

// Blocks of batched packs are longer, because the chains wait for each other at the end of each block.
const (
	packSeconds  = 4.0
	packRows     = 1024
	maxPackBytes = 16 << 20
)

// A block ends with all chains waiting for the slowest, and with their states crossing to the host. On a device it therefore has
// deviceRows draws of each chain if they fit in maxDeviceBytes, and more within deviceBytes.
const (
	deviceRows     = 32
	deviceBytes    = 64 << 20
	maxDeviceBytes = 256 << 20
)

// fitRounds is the number of rounds per block of a long fit, so that a crash loses at most a tenth of it.
const fitRounds = 5

// Local returns the manifest for a run whose worker is in this process and already has the job.
func Local(p *prepared.Sampler, run *store.Run) (*transport.Manifest, error) {
	width := p.Width()
	row := max(1, width*run.Schema.RowBytes())
	rows, seconds := max(blockBytes/row, min(minBlockRows, maxRowBytes/row)), blockSeconds
	seconds *= min(max(1, float64(row)/largeRow), packSeconds/blockSeconds)
	if p.Chain.Batch > 0 {
		rows, seconds = max(rows, min(packRows, maxPackBytes/row)), packSeconds
	}
	onDevice := engines.OnDevice(p.Engines.Main)
	if onDevice {
		rows, seconds = max(rows, deviceBlockRows(row)), packSeconds
	}
	transition := drawSeconds(p, width, onDevice)
	warm, draws := int(min(seconds/transition, math.MaxInt32)), int(min(seconds/transition/float64(p.Config.Thin), math.MaxInt32))
	if p.Config.IsVariational() { // each of its warmup transitions has many steps
		warm = int(min(seconds/transition*plan.TypicalSteps*float64(p.Config.Warmup)/float64(p.Config.Steps), math.MaxInt32))
		warm = max(warm, fitRounds)
	} else if p.Config.ShareRows == plan.Yes { // chains that wait for each other underfill the passes
		warm, draws = max(warm, minBlock), max(draws, minBlock)
	}
	if run.Schema.RowBytes() >= hugeRow && p.Chain.Batch == 0 {
		warm, draws, rows = max(warm, minHugeWarmup), max(draws, minHugeRows), max(rows, minHugeRows)
	}
	if draws = min(draws, rows); p.Config.SaveWarmup {
		warm = min(warm, rows)
	}
	draws = ruleBlock(p, draws)
	m := &transport.Manifest{
		Chains: uint32(p.Config.Chains), Width: uint32(width), Warmup: job.Warmup(p.Chain, blockDraws(p.Config.Warmup, warm)),
		Block: uint32(blockDraws(p.Config.Draws, draws)), Draws: uint64(p.Config.Draws), Stop: p.Config.StopRule(), Lease: leaseMillis,
	}
	p.Job().Describe(m)
	about := *run
	about.Files, about.State, about.Error, about.Warmup = nil, store.Running, "", nil // so that a run whose log is lost is resubmitted unchanged
	about.Seconds, about.Counts, about.Evidence, about.Verdict = store.Seconds{}, store.RunCounts{}, nil, nil
	about.Device = store.DeviceUsage{}
	about.Packing = nil
	about.Schema.Sites = nil // the store's own description lists them
	var err error
	if m.About, err = json.Marshal(about); err != nil {
		return nil, fmt.Errorf("describe the run: %w", err)
	}
	return m, nil
}

// ruleBlock returns the draws per chain in a block of sampling, given their number without regard to Config.RuleBlock.
// Many short chains have the same blocks on a cluster as on one machine, and so stop at the same draw.
func ruleBlock(p *prepared.Sampler, draws int) int {
	n := p.Config.RuleBlock()
	if n == 0 {
		return draws
	}
	if p.Config.ManyShortChains() {
		schema, _ := modeldata.SchemaOf(p.Config, &p.Bundle.Manifest) // Outline reports the error
		draws = min(max(minHugeRows, maxRowBytes/max(1, schema.RowBytes())), maxBlock)
	}
	return max(min(draws, n), p.Config.Draws/maxRuleBlocks)
}

// blockDraws returns the block size for a phase with the given number of draws. It is between 1 and most, and if
// possible a nearby divisor, so that no extra draws are made.
func blockDraws(draws, most int) int {
	most = max(1, min(draws, most))
	best, beyond := most, draws
	for b := most; 2*b >= most && b > 0; b-- {
		if over := (draws+b-1)/b*b - draws; over < beyond {
			best, beyond = b, over
		}
	}
	return best
}

// drawSeconds returns a rough upper bound on the time of a transition of a pack.
func drawSeconds(p *prepared.Sampler, width int, onDevice bool) float64 {
	if !onDevice {
		return plan.TypicalSteps * float64(p.GradientSeconds()*float64(width))
	}
	costs := engines.DeviceCosts
	costs.Byte *= slowCard
	costs.Operation *= slowCard
	costs.Product *= slowCard * slowCard // nothing hides slow f64 there
	step := plan.StepSeconds(costs, p.Facts.Loops.Estimate(p.Run.LogDensity), width)
	if s := p.Run.Surrogate; p.Config.UsesPasses() && s != nil && s.Sum != nil {
		step += costs.Seconds(pass.Work(s, p.Facts.Loops.Iterations), width)
	}
	return plan.TypicalSteps * step
}

// slowCard is how much slower the memory and the f64 arithmetic of a consumer's card may be. A block that takes too long delays
// checkpoints, and one that is too short costs little.
const slowCard = 10

// deviceBlockRows returns the most draws of each chain in a device's block, given the bytes of a draw of all chains.
func deviceBlockRows(rowBytes int) int {
	rows := max(min(deviceRows, maxDeviceBytes/rowBytes), deviceBytes/rowBytes)
	return min(max(rows, 1), packRows)
}
