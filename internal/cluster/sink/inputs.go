package sink

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// inputRetry is the delay before retrying an input file after any error other than Unavailable.
const inputRetry = time.Minute

// input is one of a run's input files, and the objects that hold it.
type input struct {
	store.Input
	parts []transport.File
}

// inputsOf returns the input files that a manifest names. Manifests of older versions name none.
func inputsOf(about *store.Run, m *transport.Manifest) ([]input, error) {
	var out []input
	for _, parts := range transport.Parts(m.Files) {
		name := parts[0].Name
		i := slices.IndexFunc(about.Files, func(in store.Input) bool { return in.Name == name })
		if i < 0 || slices.ContainsFunc(out, func(in input) bool { return in.Name == name }) {
			return nil, transport.Errorf(transport.Invalid, "sink", "the run's manifest has a file %q that its description does not name, or has it twice", name)
		}
		out = append(out, input{about.Files[i], parts})
	}
	return out, nil
}

// CopyInputs copies every run's input files into its directory, until ctx ends. Storing draws does not wait for this.
func (s *Sink) CopyInputs(ctx context.Context, l View) {
	if s.cfg.Inputs == nil {
		return
	}
	ticker := time.NewTicker(syncInterval)
	defer ticker.Stop()
	again := map[transport.RunID]time.Time{}
	for {
		for _, run := range l.Runs() {
			if time.Now().Before(again[run]) {
				continue
			}
			err := s.copyInputs(ctx, l, run)
			if ctx.Err() != nil {
				return
			}
			if err == nil {
				delete(again, run)
				continue
			}
			if transport.KindOf(err) != transport.Unavailable {
				again[run] = time.Now().Add(inputRetry)
			}
			s.cfg.Log.Warn("failed to copy a run's input files; will retry", "run", string(run), "reason", err.Error())
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// copyInputs copies the input files named in a run's manifest into its directory.
func (s *Sink) copyInputs(ctx context.Context, l View, run transport.RunID) error {
	if s.cfg.Inputs == nil {
		return nil
	}
	select {
	case s.copyingInputs <- struct{}{}:
		defer func() { <-s.copyingInputs }()
	case <-ctx.Done():
		return ctx.Err()
	}
	s.mu.Lock()
	whole := s.inputsCopied[run]
	s.mu.Unlock()
	if whole {
		return nil
	}
	m, err := l.Manifest(ctx, run)
	if err != nil {
		return err
	}
	lacking, err := s.missingInputs(run, m)
	if err == nil && len(lacking) > 0 {
		err = s.addInputs(ctx, l, run, lacking)
	}
	if err == nil {
		s.mu.Lock()
		s.inputsCopied[run] = true
		s.mu.Unlock()
	}
	return err
}

// missingInputs returns the manifest's input files that are not in the run's directory.
func (s *Sink) missingInputs(run transport.RunID, m *transport.Manifest) ([]input, error) {
	if len(m.Files) == 0 {
		return nil, nil
	}
	about, err := store.ParseDescription(m.About)
	if err != nil {
		return nil, transport.Errorf(transport.Invalid, "sink", "the run's description: %w", err)
	}
	all, err := inputsOf(&about, m)
	if err != nil || !store.Exists(s.cfg.Path(run)) {
		return all, err
	}
	here, err := store.ReadRun(s.cfg.Path(run))
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(in input) bool { return slices.Contains(here.Files, in.Input) }), nil
}

// addInputs fetches input files into a run's directory, and closes it again if the run has ended.
func (s *Sink) addInputs(ctx context.Context, l View, run transport.RunID, lacking []input) error {
	d, err := s.pin(ctx, l, run)
	if err != nil {
		return err
	}
	blocks := d.blocks.(*store.BlockWriter) // guaranteed by New
	for _, in := range lacking {
		if err = blocks.Keep(in.Input, func(w io.Writer) error { return transport.GetFile(ctx, s.cfg.Inputs, in.parts, w) }); err != nil {
			break
		}
	}
	d.unpin()
	if _, ending, unknown := l.Ledger(run); unknown != nil || ending.State == "" {
		return errors.Join(err, unknown)
	}
	if noted := s.Note(ctx, l, run); transport.KindOf(noted) != transport.Unavailable { // otherwise it is waiting for blocks from other coordinators
		err = errors.Join(err, noted)
	}
	return err
}
