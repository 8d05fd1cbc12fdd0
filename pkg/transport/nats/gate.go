package nats

import (
	"crypto/subtle"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// gate authenticates connections.
type gate struct {
	secret string
	admit  func(Claim) (*Permissions, error)
	log    *slog.Logger

	mu       sync.Mutex       // guards the field below
	admitted map[uint64]Claim // by client ID; Readmit removes closed connections
}

// replyTime is how long a request may be answered.
const replyTime = 5 * time.Minute

// Check implements server.Authentication.
func (g *gate) Check(c server.ClientAuthentication) bool {
	o := c.GetOpts()
	if subtle.ConstantTimeCompare([]byte(o.Password), []byte(g.secret)) == 1 {
		c.RegisterUser(&server.User{Username: o.Username})
		return true
	}
	claim := Claim{o.Username, o.Password, c.GetTLSConnectionState(), c.RemoteAddress()}
	g.mu.Lock() // first, so that a concurrent Readmit cannot miss a connection that is admitted on older terms
	g.admitted[c.GetID()] = claim
	g.mu.Unlock()
	p, err := g.admit(claim)
	if err != nil {
		g.forget(c.GetID())
		if g.log != nil {
			g.log.Warn("connection refused", "party", o.Username, "from", c.RemoteAddress(), "reason", err)
		}
		return false
	}
	user := &server.User{Username: o.Username}
	if p != nil {
		user.Permissions = &server.Permissions{
			Publish: &server.SubjectPermission{Allow: p.Publish}, Subscribe: &server.SubjectPermission{Allow: p.Subscribe},
		}
		if p.Reply {
			user.Permissions.Response = &server.ResponsePermission{MaxMsgs: 1, Expires: replyTime}
		}
	}
	c.RegisterUser(user)
	return true
}

func (g *gate) forget(id uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.admitted, id)
}

// Readmit calls ServerConfig.Admit again for each open connection, and closes those that it now rejects. The others
// keep their permissions. It also releases the record of closed connections, so a long-lived server with Admit should
// call it periodically.
func (s *Server) Readmit() {
	s.mu.Lock()
	running, g := s.server, s.gate
	s.mu.Unlock()
	if g == nil {
		return
	}
	g.mu.Lock()
	admitted := maps.Clone(g.admitted)
	g.mu.Unlock()
	for id, claim := range admitted {
		if running.GetClient(id) == nil {
			g.forget(id)
		} else if _, err := g.admit(claim); err != nil {
			g.log.Warn("connection closed", "party", claim.User, "from", claim.From, "reason", err)
			_ = running.DisconnectClientByID(id) // it may have closed meanwhile
		}
	}
}
