// Package api holds the tests that keep a program working if it follows the last release's manual. They cover the
// documented Go packages, the commands with their flags, and the keys of their JSON. python/tests/run/test_api.py does the
// same for the Python signatures.
//
// As in Go's own api check, a snapshot in testdata lists one feature a line. A feature of the snapshot that the
// code no longer has is an incompatible change, and fails the test. A new feature fails it too, until `make golden`
// adds it. -update never removes a line: delete it yourself, if the last release's manual doesn't show the feature.
//
// The snapshot of Go names has no other package of the module, so those may move. A type of theirs is listed under its
// documented alias, or else under the field or result by which a program reaches it.
package api
