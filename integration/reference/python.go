package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// interpreter returns the Python to use: $PYTHON, or else python3. Any from 3.10 on will do, without packages.
func interpreter() string { return cmp.Or(os.Getenv("PYTHON"), "python3") }

// pythonPages returns the page that python_api.py prints.
func pythonPages(root string) (pages, error) {
	var messages strings.Builder
	script := filepath.Join(root, "integration/reference/python_api.py")
	cmd := exec.Command(interpreter(), "-I", "-X", "utf8", script, filepath.Join(root, "python"))
	cmd.Stderr = &messages
	text, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", interpreter(), err, &messages)
	}
	return pages{"python.md": strings.ReplaceAll(string(text), "\r\n", "\n")}, nil
}
