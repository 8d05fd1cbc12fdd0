// Package api holds the tests that keep drey's public interface backward compatible: the exported Go API, and the
// commands with their flags. python/tests/run/test_api.py does the same for the Python signatures.
//
// As in Go's own api check, a snapshot in testdata lists one feature a line. A feature of the snapshot that the
// code no longer has is an incompatible change, and fails the test. A new feature fails it too, until `make golden`
// adds it; -update never removes a line. testdata/except.txt lists the accepted breaks, each of which has an upgrade
// step in CHANGELOG.md.
//
// The packages for users are those with a page in docs/reference/go. The others keep their names, but must not grow:
// -update refuses their new features, and any new package outside internal/ fails the test, unless
// testdata/reasons.txt gives a reason.
package api
