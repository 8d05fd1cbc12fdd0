// Package modes tests the exchange of modes between the audit, the lockstep warmup and the search for jump proposals.
package modes
