package main

import (
	"fmt"
	"os"
	"strings"
)

// ciGroup is the group of the steps that every change must pass.
const ciGroup = "ci"

// A step is a shell command.
type step struct {
	command string
	shared  bool // it uses about one core
	group   string
	// inputs are the files and folders that can affect the step, apart from the Go packages that those import. If there are
	// none, any file can.
	inputs []string
}

func newStep(text, group string) step {
	command, shared := strings.CutSuffix(strings.TrimSpace(text), "&")
	return step{command: strings.TrimSpace(command), shared: shared, group: group}
}

// readSteps reads a list in the format that .ci/release.txt describes.
func readSteps(path string) ([]step, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var steps []step
	group := ""
	for i, line := range strings.Split(string(text), "\n") {
		trimmed := strings.TrimSpace(line)
		isIndented := !strings.HasPrefix(line, trimmed)
		switch {
		case trimmed == "" || trimmed[0] == '#':
		case trimmed[0] == '[' && strings.HasSuffix(trimmed, "]"):
			group = trimmed[1 : len(trimmed)-1]
		case group == "":
			return nil, fmt.Errorf("%s:%d: a line such as [name] must start a group first", path, i+1)
		case !isIndented:
			steps = append(steps, newStep(line, group))
		case len(steps) == 0 || steps[len(steps)-1].group != group:
			return nil, fmt.Errorf("%s:%d: indented inputs must follow their step", path, i+1)
		default:
			last := &steps[len(steps)-1]
			last.inputs = append(last.inputs, strings.Fields(line)...)
		}
	}
	return steps, nil
}
