// Package auth implements authentication and authorisation in a cluster: mutual TLS with certificates that name a role,
// role-based access control on NATS subjects (role.go), users' parties (party.go), revocation (revoke.go), and Ed25519
// signatures on submitted runs (sign.go).
//
// A process's credential is a certificate issued by the cluster's CA. Its organisational unit is the role, and its
// common name NAME covers the parties NAME and NAME-…. Processes choose a new party name at each start and may share a
// credential, but none can act as a party of another credential.
package auth
