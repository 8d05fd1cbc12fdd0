// Package require skips tests whose prerequisites are missing, with a reason, or fails them if the prerequisite is
// declared as required. It also sets the size of long tests.
package require

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// Variable is the environment variable that lists, separated by commas, the prerequisites this machine must have: xla,
// python, qemu and wine, for example.
const Variable = "DREY_REQUIRE"

// PlatformVariable is the environment variable that selects the platform for XLA tests.
const PlatformVariable = "DREY_XLA_PLATFORM"

// SuiteVariable is the environment variable that selects one of the two suites. Without it, all tests run at full size.
const SuiteVariable = "DREY_SUITE"

// The values of SuiteVariable. internal/dev/gotest/long.txt divides the tests between them.
const (
	QuickSuite = "quick" // make test
	LongSuite  = "long"  // make test-long
)

// Size returns the number of cases or draws for a test: reduced under make test and -short, and otherwise full. A test
// that calls it must be listed as reduced in long.txt, or the release test never runs it at full size.
func Size[T any](reduced, full T) T {
	if testing.Short() || os.Getenv(SuiteVariable) == QuickSuite {
		return reduced
	}
	return full
}

// Platform returns the platform for XLA tests: cpu, unless PlatformVariable names another.
func Platform() string {
	if p := os.Getenv(PlatformVariable); p != "" {
		return p
	}
	return "cpu"
}

// Skip skips the test because the prerequisite what (one word, such as "qemu") is missing; why gives the details. If
// Variable lists the prerequisite, the test fails instead.
func Skip(t testing.TB, what, why string) {
	t.Helper()
	if Required(what) {
		t.Fatalf("%s is required (%s): %s", what, Variable, why)
	}
	t.Skipf("skipped: %s", why)
}

// SlowXLA leaves a test that spends many seconds in XLA's compiler to make test-xla, which requires XLA.
func SlowXLA(t testing.TB) {
	t.Helper()
	if !Required("xla") {
		t.Skip("skipped: make test-xla runs it")
	}
}

// Devices leaves a test to make test-devices.
func Devices(t testing.TB) {
	t.Helper()
	if !Required("devices") {
		t.Skip("skipped: make test-devices runs it")
	}
}

// Required reports whether Variable names what.
func Required(what string) bool {
	names := strings.FieldsFunc(os.Getenv(Variable), func(r rune) bool { return r == ',' || r == ' ' })
	return slices.Contains(names, what)
}
