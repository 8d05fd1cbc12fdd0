package auth

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/transport"
)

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
	return party, nil
}
