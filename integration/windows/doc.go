// Package windows tests the Windows build as a user runs it: on Windows itself, or under Wine, where it also compares
// the draws with those of this machine's build. make test-windows runs it.
package windows
