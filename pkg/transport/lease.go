package transport

// Epoch counts the leases of a pack. A larger one fences off all smaller ones.
type Epoch uint64

// Bounds on lists of messages about leases.
const (
	maxLeases = 1024 // per worker
	maxRuns   = 4096 // per list

	maxFeatures = 1024 // per party
)

// Register announces a worker. Reply: Done, or Failure of kind Refused.
type Register struct {
	Command Command
	Class   string // replay class: engine, precision, code generator version and anything else that affects the bits
	Engine  string // the engine's name
	Drey    string // version of drey
	Host    string // host name, for display
	Slots   uint32 // number of packs that it runs concurrently
	Width   uint32 // largest pack that it accepts, in chains; 0 means any

	// Features is a comma-separated list of what it supports, such as "kernel nuts"; a slice would make Register
	// incomparable.
	Features string
	// Node is the machine under a worker whose Host is a container. It is empty otherwise.
	Node string
	// Devices identifies its GPUs or TPU chips, across restarts. It is empty if it has none, and in earlier versions.
	Devices string
}

func (m *Register) fields(c *codec) {
	m.Command.visit(c)
	c.text("Class", &m.Class, maxText)
	c.text("Engine", &m.Engine, MaxToken)
	c.text("Drey", &m.Drey, MaxToken)
	c.text("Host", &m.Host, 4*MaxToken)
	c.u32("Slots", &m.Slots)
	c.u32("Width", &m.Width)
	c.more(func() bool { return m.Features != "" }, func(c *codec) { c.text("Features", &m.Features, maxFeatures*MaxToken) })
	c.more(func() bool { return m.Node != "" }, func(c *codec) { c.text("Node", &m.Node, 4*MaxToken) })
	c.more(func() bool { return m.Devices != "" }, func(c *codec) { c.text("Devices", &m.Devices, 16*MaxToken) })
}

func (c *codec) features(v *[]string) {
	list(c, "Features", v, maxFeatures, func(c *codec, s *string) { c.text("Name", s, MaxToken) })
}

// Subject implements Sealed.
func (m *Register) Subject() Subject { return control(m, m.Command.Party) }

// LeaseRef names a lease.
type LeaseRef struct {
	Run   RunID  // the pack's run
	Pack  PackID // the pack
	Epoch Epoch  // of the lease
}

func (m *LeaseRef) visit(c *codec) {
	c.run("Run", &m.Run)
	c.pack("Pack", &m.Pack)
	c.epoch("Epoch", &m.Epoch)
}

// Lease asks for packs. Reply: LeaseReply.
type Lease struct {
	Command Command
	Slots   uint32     // total capacity in packs: leases are granted until the worker holds this many
	Runs    []RunID    // runs whose programs it has already compiled
	Held    []LeaseRef // leases that it knows of, which the reply omits
}

func (m *Lease) fields(c *codec) {
	m.Command.visit(c)
	c.u32("Slots", &m.Slots)
	list(c, "Runs", &m.Runs, maxRuns, func(c *codec, r *RunID) { c.run("ID", r) })
	list(c, "Held", &m.Held, maxLeases, func(c *codec, l *LeaseRef) { l.visit(c) })
}

// Subject implements Sealed.
func (m *Lease) Subject() Subject { return control(m, m.Command.Party) }

// Grant is a lease on a pack and the point from which to continue.
type Grant struct {
	Lease     LeaseRef
	Manifest  Payload // the run's encoded Manifest; if large, an object in Inputs
	Key       []byte  // signer's public key, from Submit
	Signature []byte  // from Submit: a worker with a trust root verifies it and need not trust the coordinator
	Chain     uint32  // the pack's first chain
	Chains    uint32  // number of chains
	Next      uint64  // index of the first block to produce
	Head      Digest  // digest of the previous committed block; zero if Next is 0
	State     Payload // that block's Content without Columns, for its end state; if large, an object in Outcome; empty if Next is 0
	Decision  uint64  // version of the adaptation decision in force, 0 before the first
	Target    uint64  // current target, in draws per chain
}

func (m *Grant) visit(c *codec) {
	m.Lease.visit(c)
	m.Manifest.visit(c, "Manifest")
	c.bytes("Key", &m.Key, maxKey)
	c.bytes("Signature", &m.Signature, maxSignature)
	c.u32("Chain", &m.Chain)
	c.u32("Chains", &m.Chains)
	c.u64("Next", &m.Next)
	c.digest("Head", &m.Head)
	m.State.visit(c, "State")
	c.u64("Decision", &m.Decision)
	c.u64("Target", &m.Target)
}

// LeaseReply lists the leases that the worker holds but does not know of, as many as fit in a message. It includes
// those of earlier replies, which may have been lost. An empty list means there is no work now.
type LeaseReply struct {
	Grants         []Grant
	DurationMillis uint32 // a lease expires this long after its last renewal; the worker stops at three quarters of it
	RetryMillis    uint32 // when to ask again, if the worker has free slots
	// Moved lists the runs in Grants that migrated from another replay class. The density values cached in their states
	// come from a different program.
	Moved []RunID

	Features []string // what the coordinator supports; sent with Grants
}

func (m *LeaseReply) fields(c *codec) {
	list(c, "Grants", &m.Grants, maxLeases, func(c *codec, g *Grant) { g.visit(c) })
	c.u32("DurationMillis", &m.DurationMillis)
	c.u32("RetryMillis", &m.RetryMillis)
	c.more(func() bool { return len(m.Moved) > 0 || len(m.Features) > 0 }, func(c *codec) {
		list(c, "Moved", &m.Moved, maxLeases, func(c *codec, r *RunID) { c.run("Run", r) })
		c.more(func() bool { return len(m.Features) > 0 }, func(c *codec) { c.features(&m.Features) })
	})
}

// Renew extends leases. Reply: RenewReply.
type Renew struct {
	Command Command
	Leases  []LeaseRef
}

func (m *Renew) fields(c *codec) {
	m.Command.visit(c)
	list(c, "Leases", &m.Leases, maxLeases, func(c *codec, l *LeaseRef) { l.visit(c) })
}

// Subject implements Sealed.
func (m *Renew) Subject() Subject { return control(m, m.Command.Party) }

// LeaseState is the current state of a lease. It repeats notices and decisions, which may have been lost.
type LeaseState struct {
	Lease     LeaseRef
	Held      bool   // false: drop the pack
	Committed uint64 // blocks of the pack in the ledger
	Head      Digest // digest of the last committed block
	Decision  uint64 // version of the adaptation decision in force
	Target    uint64 // current target, in draws per chain
}

func (m *LeaseState) visit(c *codec) {
	m.Lease.visit(c)
	c.flag("Held", &m.Held)
	c.u64("Committed", &m.Committed)
	c.digest("Head", &m.Head)
	c.u64("Decision", &m.Decision)
	c.u64("Target", &m.Target)
}

// RenewReply has the state of each lease asked for, in the same order.
type RenewReply struct {
	Leases         []LeaseState
	DurationMillis uint32 // from now
	Drain          bool   // the worker must release its leases and request no more
}

func (m *RenewReply) fields(c *codec) {
	list(c, "Leases", &m.Leases, maxLeases, func(c *codec, l *LeaseState) { l.visit(c) })
	c.u32("DurationMillis", &m.DurationMillis)
	c.flag("Drain", &m.Drain)
}

// Unfit prefixes the reason of a Release when this worker cannot execute the run but others might.
const Unfit = "unfit: "

// NotCompiled prefixes the reason of a failed Release when XLA cannot compile a run that names no engine, so that it may
// fall back to wasm.
const NotCompiled = "not compiled: "

// Release returns leases. With no leases it announces that the worker is exiting. Reply: Done.
type Release struct {
	Command Command
	Leases  []LeaseRef
	Reason  string // drained, preempted, or failed with the cause
	Failed  bool   // the pack itself fails: the run is paused with the reason as evidence
}

func (m *Release) fields(c *codec) {
	m.Command.visit(c)
	list(c, "Leases", &m.Leases, maxLeases, func(c *codec, l *LeaseRef) { l.visit(c) })
	c.text("Reason", &m.Reason, maxText)
	c.flag("Failed", &m.Failed)
}

// Subject implements Sealed.
func (m *Release) Subject() Subject { return control(m, m.Command.Party) }

// LeaseExpired tells a worker that it has lost a lease.
type LeaseExpired struct {
	Worker PartyID // former holder
	Lease  LeaseRef
	Reason string
}

func (m *LeaseExpired) fields(c *codec) {
	c.party("Worker", &m.Worker)
	m.Lease.visit(c)
	c.text("Reason", &m.Reason, maxText)
}

// Subject implements Sealed.
func (m *LeaseExpired) Subject() Subject { return Subject{Channel: Notices, Party: m.Worker} }

// Drain tells a worker to release its leases and ask for no more.
type Drain struct {
	Worker PartyID // the worker to drain
	Reason string
}

func (m *Drain) fields(c *codec) {
	c.party("Worker", &m.Worker)
	c.text("Reason", &m.Reason, maxText)
}

// Subject implements Sealed.
func (m *Drain) Subject() Subject { return Subject{Channel: Notices, Party: m.Worker} }
