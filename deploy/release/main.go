// Command release versions and builds the executable that goes into archives, wheels and images. It runs in the root of
// the module, which may also be the source that an installed drey has unpacked.
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
)

const usage = `usage, in the repository's root: go run ./deploy/release COMMAND
  version                                       print the version of this checkout
  check-tag TAG                                 fail unless this checkout is the release TAG
  set-version NUMBER                            write the version number into every file that has it
  notices [-platform OS/ARCH]                   print the licence notices of the executable
  build [-platform OS/ARCH] [-reproducible] DIR write the executable and its notices into DIR`

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 {
		return errors.New(usage)
	}
	flags := flag.NewFlagSet(args[0], flag.ExitOnError)
	name := flags.String("platform", runtime.GOOS+"/"+runtime.GOARCH, "GOOS/GOARCH of the executable")
	reproducible := flags.Bool("reproducible", false, "leave out this machine's paths and settings")
	_ = flags.Parse(args[1:]) // exits on an error
	target, err := parsePlatform(*name)
	if err != nil {
		return err
	}
	var out string
	switch command, n := args[0], flags.NArg(); {
	case command == "version" && n == 0:
		out, err = version(".")
		out = strings.TrimPrefix(out, "v") + "\n"
	case command == "check-tag" && n == 1:
		err = checkTag(".", flags.Arg(0))
	case command == "set-version" && n == 1:
		err = setVersion(".", flags.Arg(0))
	case command == "notices" && n == 0:
		out, err = notices(".", target)
	case command == "build" && n == 1:
		err = compile(flags.Arg(0), target, *reproducible)
	default:
		err = errors.New(usage)
	}
	if err == nil {
		_, err = fmt.Print(out)
	}
	return err
}

// output runs a program in dir, with additions to the environment, and returns what it prints.
func output(dir string, env []string, program string, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", program, args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSpace(string(out)), nil
}
