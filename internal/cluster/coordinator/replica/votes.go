package replica

import (
	"slices"

	"github.com/hashicorp/raft"
)

// In Raft, a server votes without consulting its configuration, which may be out of date (Ongaro 2014, "Consensus:
// Bridging Theory and Practice", §4.1). hashicorp/raft refuses candidates that it does not know as voters. So if a
// leader fails when only one survivor has a promotion, the other refuses the only candidate that could win, for ever.
//
// The library uses a request's ID for that check alone: it records and counts votes by address. So we pass the check by
// replacing the ID with one that the receiver knows as a voter. Safety rests on the remaining rules: one vote per term,
// none for an older log, and a majority of the candidate's own configuration (ADR 0105).

// substituteID makes an incoming request's ID that of a voter of this coordinator's group.
func (t *peerTransport) substituteID(header *raft.RPCHeader) {
	own, err := t.replica.status()
	if err != nil {
		return
	}
	if voters := voterIDs(own.Group); len(voters) > 0 && !slices.Contains(voters, string(header.ID)) {
		header.ID = []byte(voters[0])
	}
}
