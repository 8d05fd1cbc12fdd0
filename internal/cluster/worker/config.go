package worker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Config configures a worker.
type Config struct {
	Name    transport.PartyID // of the worker
	Host    string            // host name, for display
	Node    string            // the machine, if Host is a container on it
	Devices string            // as in transport.Register
	Version string            // of drey
	Slots   int               // packs advanced concurrently: the number of cores, or of the engine's devices
	Width   int               // largest pack it accepts, in chains; 0 means any
	// Packs is the maximum number of packs held, which are time-sliced over the slots. The default, 0, means Slots.
	Packs int
	// Uncommitted is the maximum number of uncommitted blocks per pack. The default, 0, means 4.
	Uncommitted int
	// Backlog is the maximum number of uncommitted blocks per run. The default, 0, means no limit beyond Uncommitted.
	Backlog int
	Engine  engine.Engine // runs the chains
	// Lanes makes the engine advance all chains of a pack in one vectorised call instead of one at a time.
	Lanes bool
	// Memory is the budget in bytes for data that is read in shards. 0 means the default of job.LimitRows.
	Memory int64
	// MemoryLimit is the memory in bytes that runs may take together. Packs that do not fit are refused. 0 means no
	// limit.
	MemoryLimit int64
	// Admit, if not nil, is called with a run's compiled program before its memory is allocated. An error fails the run.
	Admit func(*chain.Program) error
	// Restartable lets Run return ErrStuck. Otherwise a call that cannot be interrupted is left running.
	Restartable bool
	// InLoop, if not nil, is called when the worker shuts down within a loop that may be endless. Its error names the loop.
	InLoop func(error)
	// Notice, if not nil, receives a line when a pack is split to fit in a device's memory.
	Notice func(line string)
	// Packing is the one with which a resumed run has made its draws. It is kept even if a larger one fits now. The zero
	// value means none.
	Packing chain.Packing
	// Packed, if not nil, receives each packing before a device makes draws with it. An error fails the run.
	Packed func(chain.Packing) error
	// Idle is how long the worker may be idle before it exits. 0 means forever.
	Idle time.Duration
	// Share lets the workers of a cluster split passes over a run's rows between them (data parallelism).
	Share bool
	// Compute, if not nil, lets the worker take jobs.
	Compute task.Func
	// Verify returns an error unless a manifest is signed by a trusted key. If it is nil, all are trusted.
	Verify func(manifest, key, signature []byte) error
	// Local, if not nil, returns the in-process job for a manifest's digest, or nil. Other jobs are fetched.
	Local func(manifest transport.Digest) *job.Job
	// Cuts, if not nil, stores the blocks in progress at shutdown, which is then immediate. Otherwise the worker keeps
	// sampling for 2.5 s and discards what is still unfinished.
	Cuts Cuts
	// Own means that no other process samples this worker's blocks. On a Direct transport the chain states then suffice
	// to identify a block.
	Own bool
	// Stored means that nothing reads a block's draws from memory once it is committed, so the memory can be reused.
	Stored bool
	// GradientTime emulates a slow model in benchmarks: a slot is held for at least this long per sequential gradient.
	GradientTime time.Duration
	// BeforeShards, if not nil, precedes the worker's part of each shared pass, and with 0 shards any loading. Simulations delay or
	// fail that work there.
	BeforeShards func(ctx context.Context, shards int) error
	// Watcher, if not nil, observes the worker.
	Watcher Watcher
	Log     *slog.Logger // should identify the worker in each line
}

// Watcher observes a worker in the same process, to display its progress. Its methods must not block and are called
// concurrently.
type Watcher interface {
	// Compiled reports how long a program took to compile.
	Compiled(took time.Duration)
	// Making is called with 1 when a pack starts waiting for a slot or sampling a block, and with −1 when it is done.
	Making(change int)
	// Begun reports the chains of a newly leased pack. Only their Index and Status methods may be called.
	Begun(chains []*chain.Chain)
	// Round reports the progress of a lockstep warmup after a round, and how long that took.
	Round(p lockstep.Progress, took time.Duration)
}

// Validate returns an error that joins all problems.
func (c *Config) Validate() error {
	var problems []error
	if !transport.IsToken(string(c.Name)) {
		problems = append(problems, fmt.Errorf("the name %q: want 1 to %d letters, digits, - and _", c.Name, transport.MaxToken))
	}
	if c.Slots < 1 || c.Slots > MaxSlots {
		problems = append(problems, fmt.Errorf("%d slots, want 1 … %d", c.Slots, MaxSlots))
	}
	if c.Width < 0 || c.Width > math.MaxInt32 {
		problems = append(problems, fmt.Errorf("invalid maximum pack width %d", c.Width))
	}
	if c.Packs < 0 || c.Packs > maxPacks || c.Uncommitted < 0 || c.Backlog < 0 {
		problems = append(problems, fmt.Errorf("limits of %d packs, %d uncommitted blocks per pack and %d in total: want 0 … %d packs, and no negative limit", c.Packs, c.Uncommitted, c.Backlog, maxPacks))
	}
	if c.Engine == nil || c.Log == nil {
		problems = append(problems, errors.New("an engine and a logger are required"))
	}
	return errors.Join(problems...)
}

// The cluster's limits on the packs that one worker runs concurrently and holds.
const (
	MaxSlots = 256
	maxPacks = 1024
)

// withDefaults returns the configuration with zero values replaced by their defaults.
func (c Config) withDefaults() Config {
	c.Packs = cmp.Or(c.Packs, c.Slots)
	c.Uncommitted = cmp.Or(c.Uncommitted, defaultUncommitted)
	c.Backlog = cmp.Or(c.Backlog, math.MaxInt)
	return c
}

// defaultUncommitted is the default number of uncommitted blocks per pack. With blocks that take seconds, it hides the
// latency of a sink that commits a few times a second, and leaves little to redo after a failure.
const defaultUncommitted = 4

// Timeouts and intervals that do not depend on the lease TTL.
const (
	requestTimeout    = 5 * time.Second       // after this a request is considered lost
	minBackoff        = 50 * time.Millisecond // initial delay after a failed request; it doubles
	maxBackoff        = 2 * time.Second       // up to this
	resendTimeout     = 60 * time.Second      // republish blocks after this long without a commit: twice the redelivery timeout
	doubtTimeout      = 10 * time.Second      // the same after a change of leader, which first commits what the bus has kept
	heartbeatInterval = 2 * time.Second
	stallTimeout      = time.Second             // a pack that has been blocked this long renews its lease to learn of commits
	drainGrace        = 2500 * time.Millisecond // time that a draining worker gives its packs to finish their blocks
	drainTimeout      = 4500 * time.Millisecond // after this it releases its leases, even with uncommitted blocks
)

// maxClass is the maximum length of a replay class in bytes.
const maxClass = 64

// Class returns the replay class of an engine in a version of drey. Workers of the same class produce bit-identical
// draws. The version matters because each worker traces the kernels and the adaptation from its own code. The class
// starts with the engine's name and ends with the version.
func Class(e engine.Engine, version string) string {
	generator := ""
	if x, ok := e.(interface{ Version() string }); ok {
		generator = x.Version() + " "
	}
	class := e.Name() + " " + generator + version
	if len(class) > maxClass {
		sum := sha256.Sum256([]byte(generator))
		class = fmt.Sprintf("%s %s %s", e.Name(), hex.EncodeToString(sum[:6]), version)
	}
	return class
}
