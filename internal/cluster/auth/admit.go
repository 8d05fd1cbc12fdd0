package auth

import (
	"crypto/tls"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Admit authorises a connection to a server that listens with ServerTLS, based on the certificate that TLS has
// verified. user is the party that the connection claims to be. Admit returns the subjects it may use, or nil for all.
func Admit(user string, state *tls.ConnectionState, revoked *Revocations) (*Subjects, error) {
	if state == nil || len(state.PeerCertificates) == 0 {
		return nil, errors.New("the connection shows no certificate")
	}
	id, err := IdentityOf(state.PeerCertificates[0])
	if err != nil {
		return nil, err
	}
	if revoked.Contains(state.PeerCertificates[0]) {
		return nil, fmt.Errorf("the certificate of %s %s is revoked", id.Role, id.Name)
	}
	party := transport.PartyID(user)
	if !id.Covers(party) {
		return nil, fmt.Errorf("the certificate of %s %s does not cover party %.80s: it covers %s and %s-…", id.Role, id.Name, party, id.Name, id.Name)
	}
	if id.Role.Personal() && (!IsUser(party) || party.Name() != id.Name) { // ann must not act as ann-marie
		return nil, fmt.Errorf("the certificate of %s %s does not cover party %.80s: want %s and 7 characters", id.Role, id.Name, party, id.Name+userMark)
	}
	return SubjectsOf(id.Role, party)
}
