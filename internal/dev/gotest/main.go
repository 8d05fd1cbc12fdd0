// Command gotest runs go test with its arguments and prints what it prints, and besides every test that was skipped, with
// the reason, and how many tests there were. go test alone is silent about skips in packages that pass.
//
// With DREY_SUITE=quick it leaves out the tests that long.txt lists as moved. With DREY_SUITE=long it runs only the
// tests of that list; packages among the arguments select its cases. If DREY_OUTCOMES names a file, it adds the outcomes to it.
package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/dev/outcome"
	"github.com/drey-sampler/drey/internal/dev/require"
)

func main() {
	err := run(os.Getenv(require.SuiteVariable), os.Args[1:])
	if err == nil {
		return
	}
	if exit := new(exec.ExitError); !errors.As(err, &exit) || exit.ExitCode() < 0 { // else go test has said why
		fmt.Fprintln(os.Stderr, "gotest:", err)
	}
	os.Exit(1)
}

func run(suite string, args []string) error {
	long, err := parseLong(longText)
	if err != nil {
		return err
	}
	if suite == require.LongSuite {
		if long, args = long.within(args); len(long.tests) == 0 {
			return errors.New("long.txt lists no case of these packages")
		}
	}
	commands, err := long.commands(suite, args, listPackages)
	if err != nil {
		return err
	}
	r := report{w: os.Stdout, verbose: slices.Contains(args, "-v")}
	var failed error
	for _, command := range commands {
		failed = errors.Join(failed, goTest(&r, command))
	}
	if suite == require.QuickSuite {
		moved := len(long.tests.moved())
		fmt.Printf("make test-long runs %d more packages, %d more cases, and %d of these tests at full size\n", len(long.packages), moved, len(long.tests)-moved)
	}
	r.close()
	if path := os.Getenv(outcome.Variable); path != "" {
		if err := outcome.Append(path, r.tests); err != nil {
			return err
		}
	}
	if missing := long.tests.missing(r.ran); failed == nil && suite == require.LongSuite && len(missing) > 0 {
		return fmt.Errorf("long.txt lists tests that did not run: %s", strings.Join(missing, ", "))
	}
	return failed
}

// goTest runs go test, and adds its events to r.
func goTest(r *report, args []string) error {
	// make lint runs go vet. More packages and tests at a time than there are CPUs keep those busy while cluster tests wait.
	cpus := runtime.GOMAXPROCS(0)
	defaults := []string{"test", "-json", "-vet=off", "-p", strconv.Itoa(cpus + 2), "-parallel", strconv.Itoa(cpus + 1)}
	cmd := exec.Command("go", append(defaults, args...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	return cmp.Or(r.read(out), cmd.Wait())
}

// listPackages returns the directories of the module's packages, from its root. go test reports those that are broken.
func listPackages() ([]string, error) {
	cmd := exec.Command("go", "list", "-e", "-find", "-buildvcs=false", "-f", ".{{slice .ImportPath (len .Module.Path)}}", "./...")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	return strings.Fields(string(out)), err
}
