package dispatch

import (
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// How a cluster run is divided into packs and blocks, and how it is leased.
const (
	packChains   = 8  // chains per batched pack, given enough chains
	clusterPacks = 16 // default maximum number of batched packs
	minBlock     = 10 // draws per block; with fewer, messages cost more than draws
	maxBlock     = 100
	blocksOfRun  = 20         // approximate number of blocks in warmup, and in sampling
	manyBlocks   = 256        // of all packs in either phase. Beyond it quick blocks get longer, since the coordinator pays for each
	lateMillis   = 60 * 1_000 // time without a block after which an idle worker duplicates the pack
)

// More workers may join after a run is submitted, so its unbatched packs outnumber the slots of a small cluster. Packs
// stay at one chain until there are fewPacks of them, and then at narrowPack chains until there are manyPacks, which is
// as many as one worker holds.
const (
	fewPacks   = 64
	narrowPack = 4
	manyPacks  = 256
)

// ClusterOptions are the cluster-specific options of a run.
type ClusterOptions struct {
	Lease time.Duration // how long a worker may be silent before its packs are reassigned
	// Deadline is how long half of the packs wait at a barrier of pooled warmup before the decision is made without the
	// late ones. 0 means no limit; any other value marks the run as TimingDependent.
	Deadline time.Duration
	// MaxWait is how long the run or one of its jobs may wait for a worker before the coordinator stops it; 0 means no limit.
	MaxWait time.Duration
	// Engine names the group of workers that takes the run and its jobs on a cluster with an autoscaler. If it is "" or
	// auto, remote.ChooseGroup decides.
	Engine string
	// Lanes says that XLA workers are available for a run that names no engine. They advance all chains of a pack at
	// once.
	Lanes bool
	// Devices is the number of GPUs and TPU cores that the run can use, if no CPU worker can take it; otherwise 0.
	Devices int
	// Slots is the total number of slots of the workers that can take the run, or 0 if it is unknown.
	Slots int
	// CPUWorkers take a run whose transport map is sequential. They are set only if other workers, on XLA, could take it too.
	CPUWorkers WorkerGroup
	// MixEngines lets workers of all the replay classes in Classes share the run, which marks it as TimingDependent.
	// Otherwise it stays with the class of its first worker.
	MixEngines bool
	Classes    []string
	// Autoscales says that the cluster starts more workers as runs need them.
	Autoscales bool
	// Detached says that the submitter does not wait for the run, and so not for workers to start either.
	Detached bool
	// Folder is as in job.Job.
	Folder   string
	By       string         // the submitter, for display
	Priority store.Priority // relative to other runs that compete for the workers
}

// errBlackBoxHere refuses to send a black box to a cluster.
var errBlackBoxHere = errors.New("a black-box function runs only in the Python process that has it, not on a cluster: sample it on this machine")

// ErrNoBarrier means that a run has no barrier to which a deadline could apply. Its chains adapt separately, or its
// warmup is so short that every decision needs all of them.
var ErrNoBarrier = message.New("a warmup deadline needs chains that wait for each other: --adapt pooled, and at least 40 warmup iterations")

// DefaultClusterOptions returns the defaults.
func DefaultClusterOptions() ClusterOptions {
	return ClusterOptions{Lease: 15 * time.Second, Priority: store.Normal}
}

// Manifest returns a run's job and manifest for a cluster. The manifest lacks only the fields that Job.Put sets.
// Workers with this drey version and engine produce the same draws as a local run of the configuration.
func Manifest(cfg plan.Config, m modeldata.Model, opts ClusterOptions) (*job.Job, *transport.Manifest, error) {
	p, err := prepared.New(OnCluster(cfg, opts), m)
	if err != nil {
		return nil, nil, err
	}
	return ForCluster(p, cfg, opts)
}

// ForCluster is Manifest for the plan of OnCluster(cfg, opts).
func ForCluster(p *prepared.Sampler, cfg plan.Config, opts ClusterOptions) (*job.Job, *transport.Manifest, error) {
	if p.Run.HasBlackBox() {
		return nil, nil, &plan.InputError{Err: errBlackBoxHere}
	}
	cfg.Chains, cfg.Draws = p.Config.Chains, p.Config.Draws // the plan may have chosen them
	workers, lanes := chooseWorkers(p, cfg.Engine, opts)
	onDevice := engines.Named(workers.Engine).Device || (opts.Devices > 0 && lanes)
	if onDevice {
		if err := p.SuitDevice(); err != nil {
			return nil, nil, err
		}
	}
	run, copies, err := p.Describe()
	if err != nil {
		return nil, nil, err
	}
	run.Seconds = p.Seconds
	width := packWidth(cfg.Chains, cfg.Batch, workers.Slots, lanes)
	if opts.Devices > 0 && cfg.Batch == 0 {
		width = max(width, prepared.BalancedWidth(cfg.Chains, engines.DevicePack, opts.Devices))
	}
	if p.Config.ShareRows == plan.Yes { // one request serves all chains of a pack
		width = p.Batch
	}
	packs := (cfg.Chains + width - 1) / width
	drawSeconds := drawSeconds(p, width, onDevice) * float64(cfg.Thin)
	size := func(draws int) int { return clusterBlock(draws, packs, drawSeconds, p.Config.ShareRows == plan.Yes) }
	c := partition{width: width,
		warm:  size(max(cfg.Warmup, cfg.Draws)), // few draws do not justify many warmup blocks, each of which costs a disk write
		drawn: size(cfg.Draws),                  // also for a run without draws, in case it is extended
	}
	j, manifest, err := submission(p, run, workers.Engine, c, opts)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range copies {
		j.Files = append(j.Files, job.File(c))
	}
	return j, manifest, nil
}

// clusterBlock returns the draws per chain in a block, given those of its phase and the time of one draw of a pack.
func clusterBlock(draws, packs int, drawSeconds float64, sharesRows bool) int {
	few := min(float64(draws)*float64(packs)/manyBlocks, blockSeconds/drawSeconds)
	size := max(float64(draws/blocksOfRun), few)
	if sharesRows { // a hundred draws can take an hour, without progress to show or a checkpoint
		size = min(size, lateMillis/1000/drawSeconds)
	}
	return min(max(int(size), minBlock), maxBlock)
}

// OnCluster returns the configuration with which to plan a cluster run.
func OnCluster(c plan.Config, opts ClusterOptions) plan.Config {
	lanes := engines.Named(c.Engine).Vectorises()
	if lanes || c.Engine == engines.Auto {
		lanes = lanes || opts.Lanes
		c.Engine = engines.Wasm // the workers' engine may not exist on the submitting machine
	}
	c.Lanes, c.WorkersRead = c.Lanes || lanes, true
	c.Cluster = &plan.Cluster{Slots: opts.Slots, Devices: opts.Devices > 0}
	if opts.Autoscales {
		c.Cluster.Slots = 0
	}
	if opts.Deadline > 0 {
		c.Cluster.NoLockstep = "--warmup-deadline needs a warmup with several barriers"
	}
	return c
}

// ForMember is Manifest for one data set of a Series configured by OnCluster. engine is the originally requested
// engine, and width the maximum chains per pack. Such runs are only summarised, so they keep no inputs and use the
// longest possible blocks, since each block costs messages and a disk write.
func ForMember(p prepared.Member, engine string, width int, opts ClusterOptions) (*job.Job, *transport.Manifest, error) {
	c := partition{width: min(p.Config.Chains, width), warm: max(1, p.Config.Warmup)}
	c.drawn = max(minBlock, blockBytes/max(1, c.width*p.Outlined.Schema.RowBytes()))
	if engines.Named(engine).Device || opts.Devices > 0 {
		if err := p.SuitDevice(); err != nil {
			return nil, nil, err
		}
	}
	return submission(p.Sampler, p.Outlined, engine, c, opts)
}

// partition holds the chains per pack, and the maximum block sizes in warmup and in sampling.
type partition struct{ width, warm, drawn int }

// submission returns a run's job, without files, and its manifest. wanted is the requested engine.
func submission(p *prepared.Sampler, run store.Run, wanted string, c partition, opts ClusterOptions) (*job.Job, *transport.Manifest, error) {
	cfg := p.Config
	run.Defaults = clusterReasons(run.Defaults, wanted)
	if files := p.Model.Rows.Source(); files != nil {
		run.Defaults[readByWorkers] = "the data files are in object storage or in a shared folder"
		if files.Objects.Typed {
			run.Defaults[declaredTypes] = "the workers read the files' columns and partitions in their declared types"
		}
		if files.Objects.HasSchema() {
			run.Defaults[deltaSchemas] = "the workers take the columns from the Delta table's schema"
		}
	}
	if wanted == engines.Auto {
		wanted = ""
	} else {
		run.Settings.Engine = wanted
	}
	run.Settings.Batch = c.width
	if p.UsesMap && job.OpenWindows(p.Chain) == 0 { // the user could not know that a map would replace the adaptation
		opts.Deadline = 0
	}
	run.TimingDependent, run.SubmittedBy, run.Priority = opts.Deadline > 0 || len(opts.Classes) > 1, opts.By, opts.Priority
	if opts.MaxWait > 0 {
		run.MaxWait = opts.MaxWait.String()
	}
	if run.Priority == store.Normal {
		run.Priority = "" // the default is not stored
	}
	open := 0
	if opts.Deadline > 0 {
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
	j.Precision, j.Folder = p.Model.Precision(), opts.Folder
	if cfg.IsVariational() {
		c.warm = fitRounds
	}
	if cfg.Draws > 0 {
		c.drawn = blockDraws(cfg.Draws, ruleBlock(p, c.drawn))
	}
	late := uint32(lateMillis)
	if p.Chain.Kernel.Traits().Lockstep { // its whole warmup is one block, however long that takes
		late = 0
	}
	if p.Model.Rows != nil { // a duplicate would wait for the same workers' passes, and double their work
		late = 0
	}
	return j, &transport.Manifest{
		Engine: wanted, Chains: uint32(cfg.Chains), Width: uint32(c.width), Warmup: job.Warmup(p.Chain, c.warm), Block: uint32(c.drawn),
		Draws: uint64(cfg.Draws), Stop: cfg.StopRule(), Lease: uint32(opts.Lease.Milliseconds()), Late: late, About: about,
		Deadline: uint32(opts.Deadline.Milliseconds()), Open: uint32(open), Classes: opts.Classes,
	}, nil
}

// Keys of store.Run.Defaults, by which a coordinator of the last release keeps a run from workers that would misread its files.
const (
	readByWorkers = "read_by_workers"
	declaredTypes = "declared_types"
)

// deltaSchemas is feature.DeltaSchemas, which keeps a run from the versions that ignore a Delta table's schema.
const deltaSchemas = "delta_schemas"

// The reasons for a cluster run's engine and batch size, which submission chooses instead.
const (
	clusterEngineReason = "the run is not restricted to the workers of one engine"
	clusterBatchReason  = "the chains are divided evenly into packs, which the workers lease"
)

// clusterReasons returns a copy of the reasons for a run's defaults, with those that differ on a cluster replaced.
func clusterReasons(local map[string]string, engine string) map[string]string {
	reasons := map[string]string{}
	maps.Copy(reasons, local)
	if engine == engines.Auto {
		reasons["engine"] = clusterEngineReason
	}
	if reasons["batch"] != "" {
		reasons["batch"] = clusterBatchReason
	}
	return reasons
}

// packWidth returns the number of chains per pack. Unbatched packs are as wide as possible, since each costs messages,
// provided that every slot gets one and that the busiest slot has at most a quarter more chains than it must.
func packWidth(chains, batch, slots int, lanes bool) int {
	if batch > 0 {
		return min(batch, chains)
	}
	each := func(n, among int) int { return (n + among - 1) / among }
	if lanes {
		return each(chains, max(1, min(clusterPacks, chains/packChains)))
	}
	if slots == 0 {
		return each(chains, manyPacks)
	}
	width := max(min(each(chains, fewPacks), narrowPack), each(chains, manyPacks))
	width = max(1, min(width, chains/slots))
	for 4*width*each(each(chains, width), slots) > 5*each(chains, slots) {
		width--
	}
	return width
}

// WorkerGroup describes a cluster's workers of one engine.
type WorkerGroup struct {
	Engine string // "" if there is no such group
	Slots  int
}

// cpuWorkersReason is recorded for the engine of a run that goes to ClusterOptions.CPUWorkers.
const cpuWorkersReason = "the transport map has sequential solves, which suit CPU workers"

// groupReason is recorded for the engine of a run that names none, and goes to ClusterOptions.Engine.
const groupReason = "a run uses one group of workers: the CPUs, if the cluster has any"

// chooseWorkers returns the workers that may take a run, given the requested engine, and whether they vectorise a pack.
func chooseWorkers(p *prepared.Sampler, engine string, opts ClusterOptions) (workers WorkerGroup, lanes bool) {
	if engine == engines.Auto && opts.Engine != "" && opts.Engine != engines.Auto {
		p.Reasons["engine"] = groupReason
		engine = opts.Engine
	}
	if opts.CPUWorkers.Engine == "" || !p.HasSequentialMap() {
		return WorkerGroup{Engine: engine, Slots: opts.Slots}, p.Config.Lanes
	}
	lanes = engines.Named(opts.CPUWorkers.Engine).Vectorises()
	p.Reasons["engine"] = cpuWorkersReason
	return opts.CPUWorkers, lanes
}
