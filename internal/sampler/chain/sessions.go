package chain

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/engine"
)

// sessions are one thread's engine sessions, loaded with the data.
type sessions struct {
	run, transform engine.Session
}

// open creates the sessions. After an error none is left open.
func (s *sessions) open(p *Program, device int) error {
	if p.resident != nil { // the session must be on the same device as its rows
		device = max(0, device)
	}
	var err error
	if s.run, err = p.run.NewSessionOn(device); err != nil {
		return err
	}
	if s.transform, err = p.transform.NewSessionOn(device); err != nil {
		return errors.Join(err, s.run.Close())
	}
	if p.resident == nil {
		return nil
	}
	if err := p.resident.Lend(context.Background(), s.run, device, p.tableParams()[0]); err != nil {
		return errors.Join(err, s.Close())
	}
	return nil
}

// Close frees the sessions.
func (s *sessions) Close() error { return errors.Join(s.run.Close(), s.transform.Close()) }
