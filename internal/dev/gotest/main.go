// Command gotest runs go test with its arguments and prints what it prints, and besides every test that was skipped, with
// the reason, and how many tests there were. go test alone is silent about skips in packages that pass.
package main

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
)

func main() {
	// make lint runs go vet. More packages and tests at a time than there are CPUs keep those busy while cluster tests wait.
	slots := strconv.Itoa(runtime.GOMAXPROCS(0) + 1)
	defaults := []string{"test", "-json", "-vet=off", "-p", slots, "-parallel", slots}
	cmd := exec.Command("go", append(defaults, os.Args[1:]...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "gotest:", err)
		os.Exit(1)
	}
	r := report{w: os.Stdout}
	err = r.read(out)
	if err := cmd.Wait(); err != nil && cmd.ProcessState.ExitCode() < 0 {
		fmt.Fprintln(os.Stderr, "gotest:", err)
	}
	r.close()
	if err != nil || !cmd.ProcessState.Success() {
		os.Exit(1)
	}
}
