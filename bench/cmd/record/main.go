// Command record runs a benchmark command, and writes the tables that it prints into the manual, with the command line
// and the hardware (see package benchtable). Run it from the repository's root:
//
//	go run ./bench/cmd/record go run ./integration/traps
//
// If the command fails, the manual stays as it is.
package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

func main() {
	if len(os.Args) < 2 || strings.HasPrefix(os.Args[1], "-") {
		fmt.Fprintln(os.Stderr, "usage: record COMMAND [ARGUMENT…]")
		os.Exit(2)
	}
	if err := record("docs", os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "record:", err)
		os.Exit(1)
	}
}

// record runs the command, copies its output to out, and replaces the tables in the pages under docs.
func record(docs string, command []string, out io.Writer) error {
	if _, err := os.Stat(docs); err != nil { // before hours of measuring
		return fmt.Errorf("run it from the repository's root: %w", err)
	}
	var output strings.Builder
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = io.MultiWriter(out, &output), os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w; nothing was recorded", command[0], err)
	}
	cpuinfo, _ := os.ReadFile("/proc/cpuinfo") // only Linux has it
	caption := fmt.Sprintf("Command: `%s`. Hardware: %d cores of %s, %s/%s.",
		commandLine(command), runtime.NumCPU(), cpuModel(string(cpuinfo)), runtime.GOOS, runtime.GOARCH)
	names, err := benchtable.Record(docs, output.String(), caption)
	if err == nil {
		_, err = fmt.Fprintf(out, "\nRecorded in %s: %s\n", docs, strings.Join(names, ", "))
	}
	return err
}

// commandLine returns a command as one would type it into a shell.
func commandLine(command []string) string {
	plain := regexp.MustCompile(`^[\w./,:=-]+$`)
	words := make([]string, len(command))
	for i, word := range command {
		if words[i] = word; !plain.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

// cpuModel returns the CPU's name from the text of /proc/cpuinfo.
func cpuModel(cpuinfo string) string {
	if m := regexp.MustCompile(`(?m)^model name\s*: (.+)`).FindStringSubmatch(cpuinfo); m != nil {
		return strings.TrimSpace(m[1])
	}
	return "an unidentified CPU"
}
