package shell

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// book is what a coordinator knows of runs: what the machine has of them, each thing decoded once, and what clients fetch. It is a sink.View.
type book struct {
	view   func(func(*coordinator.Machine))
	inputs transport.Objects
	verify func(manifest, key, signature []byte) error // Config.Verify

	mu        sync.Mutex // guards the fields below
	manifests map[transport.RunID]*submission
	decisions map[transport.RunID][]*transport.Decision // of warmup
	fetched   map[transport.RunID][]transport.Digest    // objects of Outcome that were put for clients
}

func newBook(cfg *Config) *book {
	return &book{
		view: cfg.Machine.View, inputs: cfg.Transport.Objects(transport.Inputs), verify: cfg.Verify, manifests: map[transport.RunID]*submission{},
		decisions: map[transport.RunID][]*transport.Decision{}, fetched: map[transport.RunID][]transport.Digest{},
	}
}

// submission is a run as it was submitted.
type submission struct {
	submit   *transport.Submit
	manifest *transport.Manifest
	by       string // who submitted it
	share    uint64 // of the workers, beside other runs
}

// nobody is the name of certificates that are no person's, and of clients without one.
const nobody = "client"

// newSubmission returns a submission with what is read out of it. Who has no certificate of their own is who they say.
func newSubmission(m *transport.Submit, manifest *transport.Manifest) *submission {
	about := about(manifest)
	by := m.Command.Party.Name()
	if by == nobody {
		by = strings.ToValidUTF8(about.SubmittedBy[:min(len(about.SubmittedBy), transport.MaxName)], "")
	}
	return &submission{m, manifest, by, about.Priority.Share()}
}

// submission returns a run as it was submitted; an error of kind NotFound if there is none.
func (b *book) submission(ctx context.Context, run transport.RunID) (*submission, error) {
	var text []byte
	b.view(func(m *coordinator.Machine) { text = m.Manifest(coordinator.RunID(run)) })
	b.mu.Lock()
	known := b.manifests[run]
	if text == nil { // it may have been removed
		delete(b.manifests, run)
	}
	b.mu.Unlock()
	if text == nil {
		return nil, transport.Errorf(transport.NotFound, "coordinator", "there is no run %s", run)
	}
	if known != nil {
		return known, nil
	}
	submit, err := read[*transport.Submit](text)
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

// submissions returns all runs as they were submitted, but those that were removed meanwhile, or can't go on.
func (b *book) submissions(ctx context.Context) (map[transport.RunID]*submission, error) {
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

// open reads the manifest of a submission and checks who signed it.
func (b *book) open(ctx context.Context, m *transport.Submit) (*submission, error) {
	text, err := m.Manifest.Unpack(ctx, b.inputs, maxManifest)
	if err != nil {
		return nil, err
	}
	if b.verify != nil {
		if err := b.verify(text, m.Key, m.Signature); err != nil {
			return nil, transport.Errorf(transport.Refused, "submit", "%w", err)
		}
	}
	inner, err := transport.Decode(text)
	if err != nil {
		return nil, err
	}
	manifest, ok := inner.(*transport.Manifest)
	if !ok {
		return nil, transport.Errorf(transport.Invalid, "submit", "%s is no manifest", transport.NameOf(inner))
	}
	return newSubmission(m, manifest), nil
}

// Manifest implements sink.View.
func (b *book) Manifest(ctx context.Context, run transport.RunID) (*transport.Manifest, error) {
	x, err := b.submission(ctx, run)
	if err != nil {
		return nil, err
	}
	return x.manifest, nil
}

// handed notes files that were put for a client.
func (b *book) handed(run transport.RunID, files []transport.File) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, f := range files {
		if !slices.Contains(b.fetched[run], f.Object.Digest) {
			b.fetched[run] = append(b.fetched[run], f.Object.Digest)
		}
	}
}

// forget forgets a run that was removed, and returns the objects that clients fetched of it alone: runs of the same data have files in common.
func (b *book) forget(run transport.RunID) (fetched []transport.Digest) {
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

// taken returns the decisions of a run's warmup as they travel. Each is decoded once.
func (b *book) taken(run transport.RunID) ([]*transport.Decision, error) {
	var list []coordinator.Decision
	b.view(func(m *coordinator.Machine) { list = m.Decisions(coordinator.RunID(run)) })
	b.mu.Lock()
	defer b.mu.Unlock()
	out := b.decisions[run]
	for _, x := range list[min(len(out), len(list)):] {
		d, err := read[*transport.Decision](x.Payload)
		if err != nil {
			return nil, err
		}
		out = append(out, d)
	}
	b.decisions[run] = out
	return out, nil
}

// read returns the message that the machine has kept, which is of type M: any other is an error of kind Corrupt.
func read[M transport.Message](text []byte) (out M, err error) {
	m, err := transport.Decode(text)
	if err != nil {
		return out, err
	}
	out, ok := m.(M)
	if !ok {
		return out, transport.Errorf(transport.Corrupt, "coordinator", "%s stands where %s belongs", transport.NameOf(m), transport.NameOf(out))
	}
	return out, nil
}

// Runs implements sink.View.
func (b *book) Runs() []transport.RunID {
	var out []transport.RunID
	b.view(func(m *coordinator.Machine) {
		for _, id := range m.Runs() {
			out = append(out, transport.RunID(id))
		}
	})
	return out
}

// removals returns the runs that were removed.
func (b *book) removals() []transport.RunID {
	var out []transport.RunID
	b.view(func(m *coordinator.Machine) {
		for _, id := range m.Removed() {
			out = append(out, transport.RunID(id))
		}
	})
	return out
}

// Lineage implements sink.View.
func (b *book) Lineage(run transport.RunID, pack transport.PackID, from uint64) []transport.Digest {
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
func (b *book) Ledger(run transport.RunID) (store.Ledger, sink.Ending, error) {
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
	decisions, err := b.taken(run)
	if err == nil {
		describe(end.Warmup, decisions)
	}
	return out, end, err
}
