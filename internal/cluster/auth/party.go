package auth

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/pkg/transport"
)

// A coordinator sees which party sent a request, but not its certificate: another coordinator's server may have
// admitted the connection. A party with a personal role is therefore marked by the first character of its random suffix,
// which transport.NewPartyID never produces, and Admit accepts no other party from such a certificate.
const userMark = "-_"

// NewParty returns a unique party name: the credentials' name, or otherwise if c is nil, with a random suffix.
func NewParty(c *Credentials, otherwise string) (transport.PartyID, error) {
	name := otherwise
	if c != nil {
		name = c.Identity.Name
	}
	party := transport.NewPartyID(name)
	if !transport.IsToken(string(party)) {
		return "", fmt.Errorf("%q can't begin the name of a process: want at most %d letters, digits, - and _", name, transport.MaxToken-9)
	}
	if c != nil && c.Identity.Role.Personal() {
		party = transport.PartyID(name+userMark) + party[len(name)+len(userMark):]
	}
	return party, nil
}

// IsUser reports whether a party has the role User or Reader.
func IsUser(party transport.PartyID) bool {
	return strings.HasPrefix(string(party), party.Name()+userMark)
}
