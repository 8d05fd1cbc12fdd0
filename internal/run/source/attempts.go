package source

// This file decides whether a table is held in memory or streamed.

import (
	"cmp"
	"errors"
	"sync"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/model"
)

// outcome is a way to hold the data.
type outcome int

const (
	inMemory outcome = iota
	streamed
	// streamedIfLossless gives way to the next attempt if the format or the model needs all rows at once, or a site would be lost.
	streamedIfLossless
)

// attempts are tried in order. If none applies, the data are held in memory.
var attempts = []struct {
	applies func(*binding) bool
	outcome outcome
	why     string // that a run records, unless the user chose
}{
	{applies: func(b *binding) bool { return b.Path == "" || b.StreamRows == settings.No }, outcome: inMemory},
	{applies: func(b *binding) bool { return b.StreamRows == settings.Yes }, outcome: streamed},
	{applies: func(b *binding) bool { return b.model.onlyStreams() }, outcome: streamed, why: "the model was exported for rows from files"},
	{applies: func(b *binding) bool { return b.model.NewOfParts == nil }, outcome: inMemory},
	{applies: (*binding).exceedsMemory, outcome: streamed, why: "the table exceeds the memory for rows"},
	{applies: (*binding).isLargeForWorkers, outcome: streamedIfLossless, why: "the table is large, and the workers read it themselves"},
	{applies: (*binding).isLargeForDevice, outcome: streamedIfLossless, why: "the table is large, and the device holds it"},
	{applies: (*binding).crowdsMemory, outcome: streamedIfLossless, why: "a run in memory might exceed the memory for rows"},
}

// Resource bounds, in bytes.
const (
	// largeTable is the most that a planner reads at once if all workers could share the rows, or a device hold them.
	// It plans such a table alone, and on a cluster stores copies on the coordinators.
	largeTable = 25e6
	// hugeTable replaces it while the engine is left to drey. A smaller table's run may stay on wasm, and a plugin should
	// then change nothing.
	hugeTable = 100e6
	// clusterCache bounds the memory for streamed rows of a planner or a submitter, which only prepare the run.
	clusterCache = 200e6
)

// binding is a model on its way to its data.
type binding struct {
	Request
	model Model
	// size is datafile.Options.Size of the table, measured once.
	size func() (int64, error)
	// load reads all data, once: an attempt may need the model in memory to judge it.
	load func() (loaded, error)
	// stream surveys the table, once for all attempts.
	stream func() (modeldata.Model, error)
	// outage is the first error that says nothing of the data or the model. It must not decide between attempts, since they
	// give other draws.
	outage error
}

type loaded struct {
	modeldata.Model
	data model.Data
}

func newBinding(m Model, r Request) *binding {
	b := &binding{Request: r, model: m}
	b.size = sync.OnceValues(func() (int64, error) { return b.Options.Size(b.Path) })
	b.load = sync.OnceValues(b.read)
	b.stream = sync.OnceValues(func() (modeldata.Model, error) {
		cache := cmp.Or(b.Memory, min(b.ClusterMemory, clusterCache))
		return bindOutOfCore(b.model.NewOfParts, b.Path, b.Options, cache, b.Passes)
	})
	return b
}

// memory returns the memory that decides whether rows are streamed; 0 means this machine's free memory.
func (b *binding) memory() int64 { return cmp.Or(b.Memory, b.ClusterMemory) }

// succeeds reports whether an error is nil, and records an outage.
func (b *binding) succeeds(err error) bool {
	if trouble.Of(err) != nil || errors.Is(err, task.ErrStopped) {
		b.outage = cmp.Or(b.outage, err)
	}
	return err == nil
}

// choose returns the model of the first attempt that applies and succeeds.
func (b *binding) choose() (modeldata.Model, error) {
	if err := b.check(); err != nil {
		return modeldata.Model{}, err
	}
	for _, a := range attempts {
		if b.outage != nil || !a.applies(b) {
			continue
		}
		if b.outage != nil || a.outcome == inMemory {
			break
		}
		m, err := b.stream()
		if a.outcome == streamedIfLossless && !(b.succeeds(err) && streamsWithoutLoss(m)) {
			continue
		}
		if b.StreamRows == settings.Yes && errors.Is(err, errNoParts) { // its size is not the reason
			err = message.Errorf("%s can't be streamed: %w", b.Path, errNoParts)
		}
		if err == nil {
			m.Rows.Reason = a.why
		}
		return m, asDataError(err)
	}
	if b.outage != nil {
		return modeldata.Model{}, asDataError(b.outage)
	}
	return b.hold()
}

// check returns an error for a request that no attempt can meet.
func (b *binding) check() error {
	m := b.model
	needsAllRows := m.NewOfParts == nil
	switch {
	case b.StreamRows == settings.Yes && (b.Path == "" || b.Path == datafile.Stdin):
		return message.New("--stream-rows yes: only files and Arrow streams can be streamed: name them with --data, or in Go with the option DataFile")
	case b.StreamRows == settings.Yes && needsAllRows:
		return message.New("--stream-rows yes: the model needs all rows at once: leave it out")
	case b.StreamRows == settings.No && b.Path != "" && m.onlyStreams():
		return message.Errorf("--stream-rows no: %s was exported for rows from files: leave it out, or export the model with its rows", m.File.Source)
	case b.StreamRows == "" && b.Path != "" && b.Memory > 0 && needsAllRows && !m.File.Whole && b.exceedsMemory():
		return asDataError(message.Errorf("%s is larger than --memory %s, and the model needs all rows at once", b.Path, phrase.Bytes(b.Memory)))
	}
	return nil
}

// exceedsMemory reports whether the data certainly exceed the memory. If they can't be measured, reading them says why.
func (b *binding) exceedsMemory() bool {
	size, err := b.Options.MinSize(b.Path)
	return b.succeeds(err) && b.Path != datafile.Stdin && !datafile.Fits(size, b.memory())
}

// mayStream reports whether drey may stream rows that would fit in memory.
func (b *binding) mayStream() bool {
	return !b.model.PrefersMemory && b.Run != nil && suitsStreaming(b.Run)
}

// isLargeForWorkers reports whether the table is better left to the workers that can read it, whatever their memory.
func (b *binding) isLargeForWorkers() bool {
	if !b.WorkersRead || b.Memory > 0 || !b.mayStream() {
		return false
	}
	size, err := b.size()
	return b.succeeds(err) && size > largeTable
}

// isLargeForDevice reports whether a GPU or TPU would wait long for the table to be planned in memory. That takes one core
// some seconds for each million rows, whereas all cores share the passes over streamed ones.
func (b *binding) isLargeForDevice() bool {
	if !b.mayStream() {
		return false
	}
	name, most := b.Run.Engine, int64(largeTable)
	if isOpen := name == engines.Auto || name == engines.XLA; isOpen && b.ClusterMemory == 0 && !b.WorkersRead {
		if name == engines.Auto {
			most = hugeTable
		}
		name = bestXLA()
	}
	if !engines.Named(name).Device {
		return false
	}
	size, err := b.size()
	return b.succeeds(err) && size > most
}

// bestXLA returns the engine that the name xla stands for here, or "" if there is no plugin. Tests replace it.
var bestXLA = func() string {
	if platform, ok := engines.BestPlatform(); ok {
		return engines.XLA + ":" + platform
	}
	return ""
}

// crowdsMemory reports whether the run can work with streamed rows, and would be better off with them.
func (b *binding) crowdsMemory() bool {
	if !b.mayStream() {
		return false
	}
	if size, err := b.size(); b.succeeds(err) {
		crowdsPlanner := b.Memory == 0 && b.ClusterMemory > 0 && PlanBytes(size) > b.ClusterMemory
		if crowdsPlanner || !datafile.Fits(size, b.memory()) {
			return true
		}
	}
	if b.outage != nil {
		return false
	}
	l, err := b.load()
	return err == nil && outgrows(l.Model, b.memory())
}

// suitsStreaming reports whether a run's settings can work with streamed rows.
func suitsStreaming(c *plan.Config) bool {
	if c.IsVariational() || len(c.Transport.Text) > 0 || c.ShareRows == settings.No {
		return false
	}
	kernel := c.Traits()
	return c.Kernel == plan.KernelAuto || kernel.Has("share-rows") || kernel.FitsMap || kernel.Likelihood != settings.FullLikelihood
}

// admit asks Admit whether the whole table may be read.
func (b *binding) admit() error {
	if b.Admit == nil {
		return nil
	}
	size, err := b.size()
	if err != nil {
		return err
	}
	return b.Admit(PlanBytes(size))
}

func (b *binding) read() (l loaded, err error) {
	switch {
	case b.Path != "":
		if err = b.admit(); err == nil {
			l.data, err = ReadData(b.Path, b.Options)
		}
		err = asDataError(err)
	case b.Load != nil:
		l.data, err = b.Load()
	}
	if err != nil {
		return l, err
	}
	l.Model, err = b.model.New(l.data)
	l.Table = shards.SizeOf(l.data)
	return l, err
}

// hold returns the model with all data in memory.
func (b *binding) hold() (modeldata.Model, error) {
	l, err := b.load()
	if err == nil && b.Survey && b.model.NewOfParts != nil && !b.model.File.Whole {
		l.Survey = surveyOf(l.Model, l.data, b.model.NewOfParts)
	}
	if err == nil {
		err = asDataError(l.RecordKeyDecimals(func() (model.Data, error) { return l.data, nil }))
	}
	if ref := referenceTo(b.Path, b.Options); err == nil && ref.Files != nil {
		l.FileList, err = ref.document()
	}
	return l.Model, err
}
