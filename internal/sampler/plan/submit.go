package plan

import (
	"errors"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// How a cluster's run is cut into packs and blocks, and how it is leased.
const (
	packChains   = 8  // of a pack whose chains one call advances, where there are as many
	clusterPacks = 16 // of such packs of a run that says nothing else
	singlePacks  = 64 // of a run whose chains are advanced one by one, on as many cores as there are
	leastBlock   = 10 // draws of a block: less makes messages more work than draws
	mostBlock    = 100
	blocksOfRun  = 20         // about as many in warmup and in sampling
	lateMillis   = 60 * 1_000 // without a block, after which an idle worker makes the pack's blocks too
)

// Terms are what a run on a cluster is told besides its configuration.
type Terms struct {
	Lease time.Duration // for which a worker may be silent until its packs are given to others
	// Deadline is how long half of the packs wait at the end of a window of pooled warmup, until the decision is taken without those
	// that are late; 0, the default, is as long as it takes. Another marks the run TimingDependent.
	Deadline time.Duration
	// Lanes says that workers on XLA are there, which may get the run where it names no engine: they advance all chains of a pack at once.
	Lanes bool
	// Folder is as in job.Job.
	Folder   string
	By       string         // who submits it, for people
	Priority store.Priority // beside other runs that want the same workers
}

// ErrNoBarrier says that a run has no barrier for a deadline: its chains adapt each by itself, or in so few transitions that all that
// they decide has to come from all of them.
var ErrNoBarrier = errors.New("a deadline of warmup is for chains that wait for each other: --adapt pooled, and 40 transitions of warmup or more")

// DefaultTerms returns the defaults.
func DefaultTerms() Terms { return Terms{Lease: 15 * time.Second, Priority: store.Normal} }

// Manifest returns the job of a run for a cluster, and its manifest, in which only what Job.Put sets is missing. The draws are
// those that Run makes of the same configuration, where workers have this program's version and engine.
func Manifest(cfg Config, m Model, terms Terms) (*job.Job, *transport.Manifest, error) {
	p, err := New(cfg.OnCluster(terms), m)
	if err != nil {
		return nil, nil, err
	}
	return p.ForCluster(cfg, terms)
}

// ForCluster is Manifest for the plan of cfg.OnCluster(terms).
func (p *Plan) ForCluster(cfg Config, terms Terms) (*job.Job, *transport.Manifest, error) {
	run, copies, err := p.Describe()
	if err != nil {
		return nil, nil, err
	}
	width := packWidth(cfg.Chains, cfg.Batch, p.Config.lanes)
	if p.Config.ShareRows == Yes { // one request for all chains of a pack
		width = p.Batch
	}
	size := func(draws int) int { return min(max(draws/blocksOfRun, leastBlock), mostBlock) }
	c := cutting{width: width,
		warm:  size(max(cfg.Warmup, cfg.Draws)), // few draws are no reason for many blocks before them, each of which takes the disk's time
		drawn: size(cfg.Draws),                  // of a run without draws, for when it is extended
	}
	j, manifest, err := p.submission(run, cfg.Engine, c, terms)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range copies {
		j.Files = append(j.Files, job.File(c))
	}
	return j, manifest, nil
}

// OnCluster returns the configuration by which a run on a cluster is planned.
func (c Config) OnCluster(terms Terms) Config {
	_, lanes := engines.XLAPlatform(c.Engine)
	if lanes || c.Engine == engines.Auto {
		lanes = lanes || terms.Lanes
		c.Engine = engines.Wasm // what runs the chains is the workers' matter: where a run is submitted from it may not be there
	}
	c.lanes = c.lanes || lanes
	return c
}

// Submission is Manifest for a data set of a Series whose configuration is OnCluster; engine is what it named before, and a pack has at most width chains.
// The run is one of many that are only summarised, so it keeps no inputs and has blocks as long as they may be: each costs messages and the disk's time.
func (p Member) Submission(engine string, width int, terms Terms) (*job.Job, *transport.Manifest, error) {
	c := cutting{width: min(p.Config.Chains, width), warm: max(1, p.Config.Warmup)}
	c.drawn = max(leastBlock, mostBytes/max(1, c.width*p.Outlined.Schema.RowBytes()))
	return p.submission(p.Outlined, engine, c, terms)
}

// cutting is the chains of a pack, and the most transitions of a block of warmup and the most draws of a later one.
type cutting struct{ width, warm, drawn int }

// submission returns the job and the manifest of a run, without files; wanted is the engine that was asked for.
func (p *Plan) submission(run store.Run, wanted string, c cutting, terms Terms) (*job.Job, *transport.Manifest, error) {
	cfg := p.Config
	if wanted == engines.Auto {
		wanted = ""
	} else {
		run.Settings.Engine = wanted
	}
	run.Settings.Batch = c.width
	run.TimingDependent, run.SubmittedBy, run.Priority = terms.Deadline > 0, terms.By, terms.Priority
	if run.Priority == store.Normal {
		run.Priority = "" // the default is not stored
	}
	open := 0
	if run.TimingDependent {
		if open = job.OpenWindows(p.Chain); open == 0 {
			return nil, nil, ErrNoBarrier
		}
	}
	about, err := run.Description()
	if err != nil {
		return nil, nil, fmt.Errorf("describe the run: %w", err)
	}
	if most := transport.MaxMessage / 10 * 9; len(about) > most {
		return nil, nil, fmt.Errorf("the names of groups take %s, packed, and a cluster has room for %s: give the groups numbers from 0, with index=", phrase.Bytes(len(about)), phrase.Bytes(most))
	}
	j := p.Job()
	j.Precision, j.Folder = p.Model.Precision(), terms.Folder
	if cfg.Fits() {
		c.warm = fitRounds
	}
	if cfg.Draws > 0 {
		c.drawn = blockDraws(cfg.Draws, c.drawn)
	}
	return j, &transport.Manifest{
		Engine: wanted, Chains: uint32(cfg.Chains), Width: uint32(c.width), Warmup: job.Warmup(p.Chain, c.warm), Block: uint32(c.drawn),
		Draws: uint64(cfg.Draws), Stop: cfg.StopRule(), Lease: uint32(terms.Lease.Milliseconds()), Late: lateMillis, About: about,
		Deadline: uint32(terms.Deadline.Milliseconds()), Open: uint32(open),
	}, nil
}

// packWidth returns the number of chains of a pack; packs are about equally wide.
func packWidth(chains, batch int, lanes bool) int {
	if batch > 0 {
		return min(batch, chains)
	}
	packs := min(singlePacks, chains)
	if lanes {
		packs = max(1, min(clusterPacks, chains/packChains))
	}
	return (chains + packs - 1) / packs
}
