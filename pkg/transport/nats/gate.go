package nats

import (
	"crypto/subtle"
	"log/slog"
	"time"

	"github.com/nats-io/nats-server/v2/server"
)

// gate authenticates connections.
type gate struct {
	secret string
	admit  func(Claim) (*Permissions, error)
	log    *slog.Logger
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
	p, err := g.admit(Claim{o.Username, o.Password, c.GetTLSConnectionState(), c.RemoteAddress()})
	if err != nil {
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
