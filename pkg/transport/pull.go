package transport

import (
	"errors"
	"strings"
)

// Preparing prefixes an Unavailable error while a run's files are being made ready; progress may follow it. Repeating
// the request with the same Command eventually returns them.
const Preparing = "the run's files are being put together to be fetched"

// Prepares reports whether err is a Preparing error, and returns its text from Preparing on.
func Prepares(err error) (text string, is bool) {
	var e *Error
	if !errors.As(err, &e) || e.Kind != Unavailable || e.Err == nil {
		return "", false
	}
	_, far, is := strings.Cut(e.Err.Error(), Preparing)
	return Preparing + far, is
}

// Pull requests a run's checkpoints, which are put in Outcome for the requester to fetch. Reply: Pulled.
type Pull struct {
	Command Command
	Run     RunID
	Only    *Excerpt // with Checkpoints. Draws are downloaded by ReadFile
}

// Excerpt selects part of a run. If it names an unknown site or selects neither phase, the reply has no draws, but its
// run.json describes all sites.
type Excerpt struct {
	Sampling, Warmup bool     // phases whose draws to include
	Stats            bool     // include sampler statistics
	Inputs           bool     // include the copies of inputs
	Sites            []string // site or element names; empty means all non-auxiliary sites
	Checkpoints      bool     // instead of all that, one file with the last state of each chain
}

// visit visits all fields but Checkpoints.
func (e *Excerpt) visit(c *codec) {
	c.flag("Only.Sampling", &e.Sampling)
	c.flag("Only.Warmup", &e.Warmup)
	c.flag("Only.Stats", &e.Stats)
	c.flag("Only.Inputs", &e.Inputs)
	list(c, "Only.Sites", &e.Sites, maxSites, func(c *codec, s *string) { c.text("Site", s, maxText) })
}

func (m *Pull) fields(c *codec) {
	m.Command.visit(c)
	c.run("Run", &m.Run)
	c.more(func() bool { return m.Only != nil }, func(c *codec) {
		if m.Only == nil {
			m.Only = new(Excerpt)
		}
		m.Only.visit(c)
		c.more(func() bool { return m.Only.Checkpoints }, func(c *codec) { c.flag("Only.Checkpoints", &m.Only.Checkpoints) })
	})
}

// Subject implements Sealed.
func (m *Pull) Subject() Subject { return control(m, m.Command.Party) }

// Pulled lists files for the requester to fetch.
type Pulled struct {
	Files []File // in Outcome
}

func (m *Pulled) fields(c *codec) {
	list(c, "Files", &m.Files, MaxFiles, func(c *codec, f *File) { f.visit(c) })
}
