package shell

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// catalog caches the decoded manifests and decisions of runs, and tracks the objects that clients download. It
// implements sink.View.
type catalog struct {
	view   func(func(*coordinator.Machine))
	inputs transport.Objects
	verify func(manifest, key, signature []byte) error // Config.Verify

	outcome   transport.Objects
	readModes ModeReader
	log       *slog.Logger

	mu        sync.Mutex // guards the fields below
	manifests map[transport.RunID]*submission
	decisions map[transport.RunID][]*transport.Decision // warmup decisions
	fetched   map[transport.RunID][]transport.Digest    // objects stored in the Outcome bucket for clients
}

func newCatalog(cfg *Config, backups *backupGroup) *catalog {
	return &catalog{
		view: cfg.Machine.View, inputs: backups.objects(transport.Inputs), verify: cfg.Verify, manifests: map[transport.RunID]*submission{},
		decisions: map[transport.RunID][]*transport.Decision{}, fetched: map[transport.RunID][]transport.Digest{},
		outcome: backups.objects(transport.Outcome), readModes: cfg.ReadModes, log: cfg.Log,
	}
}

// submission is a run as it was submitted.
type submission struct {
	submit   *transport.Submit
	manifest *transport.Manifest
	by       string   // the submitter
	weight   uint64   // scheduling weight
	cores    uint64   // as in coordinator.Claim
	version  string   // of the drey that submitted it
	needs    []string // the features that a worker must have
	link     task.Link
	format   int // of its request, or 0 if it has none

	shared  sharedWork
	maxWait time.Duration // 0 for no limit
}

// anonymous is the party name of clients that have a shared certificate or none.
const anonymous = "client"

// newSubmission fills in a submission's user and weight. A client without a personal certificate is trusted to name its
// user. What is derived from a request has the user and weight of that.
func newSubmission(m *transport.Submit, manifest *transport.Manifest) *submission {
	link, _ := task.LinkOf(manifest) // open has rejected an invalid one
	terms, signed := link, about(manifest)
	about := signed
	if len(link.Origin) > 0 {
		if request, err := link.Request(); err == nil { // likewise
			terms, _ = task.LinkOf(request)
			signed, _ = store.ParseDescription(request.About)
		}
	}
	by := m.Command.Party.Name()
	if by == anonymous {
		by = clipped(signed.SubmittedBy, transport.MaxName)
	}
	cores := uint64(1)
	if about.Plan != nil {
		cores = uint64(max(1, about.Plan.Facts.Parts))
	}
	s := &submission{
		submit:   m,
		manifest: manifest,
		by:       by,
		weight:   signed.Priority.Share(),
		cores:    cores,
		version:  about.Versions.Drey,
		needs:    feature.Needs(manifest.Kernel.Name, &about),
		link:     link,
		shared:   sharedWorkOf(manifest, &about),
		maxWait:  maxWaitOf(&about),
	}
	if len(manifest.Request) > 0 {
		s.format = max(1, terms.Format)
		s.needs = append(s.needs, feature.Requests(s.format))
	}
	return s
}

// submission returns a run's submission, or a NotFound error.
func (b *catalog) submission(ctx context.Context, run transport.RunID) (*submission, error) {
	var text []byte
	b.view(func(m *coordinator.Machine) { text = m.Manifest(coordinator.RunID(run)) })
	b.mu.Lock()
	known := b.manifests[run]
	if text == nil { // the run may have been removed
		delete(b.manifests, run)
	}
	b.mu.Unlock()
	if text == nil {
		return nil, transport.Errorf(transport.NotFound, "coordinator", "there is no run %s", run)
	}
	if known != nil {
		return known, nil
	}
	submit, err := decodeAs[*transport.Submit](text)
	if err != nil {
		return nil, err
	}
	opened, err := b.open(ctx, submit)
	if err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.manifests[run] = opened
	return opened, nil
}

// forRequests returns the part of a submission that package requests knows.
func (s *submission) forRequests() *requests.Submission {
	return &requests.Submission{Submit: s.submit, Manifest: s.manifest, Link: s.link, User: s.by}
}

// lookUp implements requests.Catalog.
func (b *catalog) lookUp(ctx context.Context, run transport.RunID) (*requests.Submission, error) {
	s, err := b.submission(ctx, run)
	if err != nil {
		return nil, err
	}
	return s.forRequests(), nil
}

// submissions returns the submissions of all runs, skipping those for which the run or its manifest is no longer found.
func (b *catalog) submissions(ctx context.Context) (map[transport.RunID]*submission, error) {
	out := map[transport.RunID]*submission{}
	for _, run := range b.Runs() {
		s, err := b.submission(ctx, run)
		if transport.KindOf(err) == transport.NotFound && err != nil {
			continue
		}
		if err != nil {
			return nil, err
		}
		out[run] = s
	}
	return out, nil
}

// open decodes a submission's manifest and verifies its signature.
func (b *catalog) open(ctx context.Context, m *transport.Submit) (*submission, error) {
	text, err := m.Manifest.Unpack(ctx, b.inputs, requests.MaxManifest)
	if err != nil {
		return nil, err
	}
	if err := b.checkSignature(task.Signed(text), m); err != nil {
		return nil, err
	}
	inner, err := transport.Decode(text)
	if err != nil {
		return nil, err
	}
	manifest, ok := inner.(*transport.Manifest)
	if !ok {
		return nil, transport.Errorf(transport.Invalid, "submit", "%s is not a manifest", transport.NameOf(inner))
	}
	if _, err := task.LinkOf(manifest); err != nil {
		return nil, err
	}
	return newSubmission(m, manifest), nil
}

func (b *catalog) checkSignature(manifest []byte, m *transport.Submit) error {
	if b.verify == nil {
		return nil
	}
	if err := b.verify(manifest, m.Key, m.Signature); err != nil {
		return transport.Errorf(transport.Refused, "submit", "%w", err)
	}
	return nil
}

// Manifest implements sink.View.
func (b *catalog) Manifest(ctx context.Context, run transport.RunID) (*transport.Manifest, error) {
	x, err := b.submission(ctx, run)
	if err != nil {
		return nil, err
	}
	return x.manifest, nil
}

// recordExport remembers the files that were stored for a client to download.
func (b *catalog) recordExport(run transport.RunID, files []transport.File) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, f := range files {
		if !slices.Contains(b.fetched[run], f.Object.Digest) {
			b.fetched[run] = append(b.fetched[run], f.Object.Digest)
		}
	}
}

// forget drops a removed run and returns the downloaded objects that no other run shares. Runs on the same data have
// files in common.
func (b *catalog) forget(run transport.RunID) (fetched []transport.Digest) {
	b.mu.Lock()
	defer b.mu.Unlock()
	fetched = b.fetched[run]
	delete(b.manifests, run)
	delete(b.decisions, run)
	delete(b.fetched, run)
	others := map[transport.Digest]bool{}
	for _, digests := range b.fetched {
		for _, d := range digests {
			others[d] = true
		}
	}
	return slices.DeleteFunc(fetched, func(d transport.Digest) bool { return others[d] })
}

// warmupDecisions returns a run's warmup decisions as wire messages. Each is decoded only once.
func (b *catalog) warmupDecisions(run transport.RunID) ([]*transport.Decision, error) {
	var list []coordinator.Decision
	b.view(func(m *coordinator.Machine) { list = m.Decisions(coordinator.RunID(run)) })
	b.mu.Lock()
	defer b.mu.Unlock()
	out := b.decisions[run]
	for _, x := range list[min(len(out), len(list)):] {
		d, err := decodeAs[*transport.Decision](x.Payload)
		if err != nil {
			return nil, err
		}
		out = append(out, d)
	}
	b.decisions[run] = out
	return out, nil
}

// decodeAs decodes a message held by the state machine. If it is not an M, the error has kind Corrupt.
func decodeAs[M transport.Message](text []byte) (out M, err error) {
	m, err := transport.Decode(text)
	if err != nil {
		return out, err
	}
	out, ok := m.(M)
	if !ok {
		return out, transport.Errorf(transport.Corrupt, "coordinator", "got %s, want %s", transport.NameOf(m), transport.NameOf(out))
	}
	return out, nil
}

// Runs implements sink.View.
func (b *catalog) Runs() []transport.RunID {
	var out []transport.RunID
	b.view(func(m *coordinator.Machine) {
		for _, id := range m.Runs() {
			out = append(out, transport.RunID(id))
		}
	})
	return out
}

// removals returns the removed runs.
func (b *catalog) removals() []transport.RunID {
	var out []transport.RunID
	b.view(func(m *coordinator.Machine) {
		for _, id := range m.Removed() {
			out = append(out, transport.RunID(id))
		}
	})
	return out
}

// Lineage implements sink.View.
func (b *catalog) Lineage(run transport.RunID, pack transport.PackID, from uint64) []transport.Digest {
	var out []transport.Digest
	b.view(func(m *coordinator.Machine) {
		if all := m.Ledger(coordinator.RunID(run), uint32(pack)); from < uint64(len(all)) {
			for _, d := range all[from:] {
				out = append(out, transport.Digest(d))
			}
		}
	})
	return out
}

// Ledger implements sink.View.
func (b *catalog) Ledger(run transport.RunID) (store.Ledger, sink.Ending, error) {
	var out store.Ledger
	var end sink.Ending
	found := false
	b.view(func(m *coordinator.Machine) { out, end, found = ledgerOf(m, coordinator.RunID(run)) })
	if !found {
		return out, end, transport.Errorf(transport.NotFound, "coordinator", "there is no run %s", run)
	}
	if end.Warmup == nil {
		return out, end, nil
	}
	decisions, err := b.warmupDecisions(run)
	if err == nil {
		describeWarmup(end.Warmup, decisions)
	}
	return out, end, err
}
