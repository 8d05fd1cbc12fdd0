package feature

// This file decides which peers are too old to work with. Development builds have no ordered version numbers, so a peer's
// age shows only in what it announces, asks for or fails to decode.

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/pkg/transport"
)

// OldestRelease is the oldest release whose workers, coordinators and clients work with those of this version.
const OldestRelease = "242cea85"

// sinceOldest is announced by OldestRelease, and by no release before it.
const sinceOldest = "mode jumps"

// TooOld returns the error that refuses a peer, such as "the worker w1", for being older than OldestRelease.
func TooOld(peer string) error {
	return transport.Errorf(transport.Refused, "", "%s is too old: it needs drey release %s or later. Upgrade it", peer, OldestRelease)
}

// CheckFeatures refuses a worker or coordinator that is too old, by the features that it announces.
func CheckFeatures(peer string, has []string) error {
	if !slices.Contains(has, sinceOldest) {
		return TooOld(peer)
	}
	return nil
}

// CheckClient refuses a request that only clients before OldestRelease make: they ask for less than later ones do.
func CheckClient(request transport.Sealed) error {
	isOld := false
	switch m := request.(type) {
	case *transport.Workers:
		isOld = (m.About || m.Ended) && !m.Notes
	case *transport.Runs:
		isOld = m.Convergence && !m.Verdicts
	case *transport.Status:
		isOld = m.Phase && !m.Verdict && !m.Request
	case *transport.Pull:
		isOld = m.Only == nil || !m.Only.Checkpoints
	}
	if isOld {
		return TooOld("this client")
	}
	return nil
}

// CheckReads refuses a coordinator that is too old, by its answer to a transport.Reads of RequestForm. It accepts one that
// has not answered.
func CheckReads(peer string, answer error) error {
	if kind := transport.KindOf(answer); kind == transport.Invalid || kind == transport.Corrupt {
		return TooOld(peer)
	}
	return nil
}

// CheckDecoded returns the error of a request that OldestRelease can decode. If the coordinator could not, it is too old.
func CheckDecoded(answer error) error {
	if e, ok := errors.AsType[*transport.Error](answer); ok && e.Kind == transport.Corrupt && e.Op == "decode" {
		return TooOld("the coordinator")
	}
	return answer
}
