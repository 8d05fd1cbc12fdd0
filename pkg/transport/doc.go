// Package transport carries messages between coordinators, workers and clients. It defines subjects, typed messages,
// their wire format and the Transport interface.
//
// This package is part of drey's implementation, and not meant for users.
//
// Each message is a struct in this package. Seal encodes it and derives its subject, a Transport carries the Envelope,
// and Open decodes it and rejects it if its contents and subject disagree. Subjects name the publisher, so the server's
// subject permissions control who may send what, and Open prevents impersonation.
//
// Delivery is not exactly-once. A stored message is redelivered until it is acknowledged; each copy of an unstored
// message is delivered at most once; any message may arrive twice or late. The block ledger decides what counts.
// Envelope.ID only filters some duplicates.
//
// docs/internals/wire.md specifies the subjects, the streams and the encoding of every message.
package transport
