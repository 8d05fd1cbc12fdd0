// Package api holds the tests that keep drey's public interface backward compatible: the exported Go API, and the
// commands with their flags. python/tests/run/test_api.py does the same for the Python signatures.
//
// As in Go's own api check, a snapshot in testdata lists one feature a line. A feature of the snapshot that the
// code no longer has is an incompatible change, and fails the test. A new feature fails it too, until `make golden`
// adds it; -update never removes a line. testdata/except.txt lists the accepted breaks, each of which has an upgrade
// step in CHANGELOG.md.
package api
