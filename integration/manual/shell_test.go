package manual

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// shell runs commands in a folder of its own.
type shell struct {
	t   *testing.T
	env []string
	dir string
}

func newShell(t *testing.T, bin, python string) *shell {
	t.Helper()
	env := slices.DeleteFunc(os.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "DREY_CLUSTER=") || strings.HasPrefix(v, "DREY_CERTS=")
	})
	path := "PATH=" + bin + string(filepath.ListSeparator) + os.Getenv("PATH")
	s := &shell{t: t, env: append(env, path, "PYTHONPATH="+python, "DREY_BINARY="+filepath.Join(bin, "drey"), "DREY_HOME="+t.TempDir()), dir: t.TempDir()}
	t.Cleanup(func() { s.run("drey down --yes") })
	return s
}

// page runs the commands of a page and returns its text with what they print: the same unless update is set.
func (s *shell) page(p page) string {
	out, end := "", 0
	for _, b := range p.blocks {
		s.give(p, p.text[end:b.at], b)
		out += p.text[end:b.at]
		end = b.at + len(b.text)
		if !strings.HasPrefix(b.text, "$ ") {
			out += b.text
			continue
		}
		for _, shown := range strings.Split(strings.ReplaceAll(b.text, "\n$ ", "\n\x00$ "), "\x00") {
			command, want, _ := strings.Cut(shown, "\n")
			got, messages := s.run(strings.TrimPrefix(command, "$ "))
			switch {
			case strings.TrimSpace(want) == "…" && failure.MatchString(messages):
				s.t.Errorf("%s:%d: %s fails:\n%s", p.path, b.line, command, messages)
				out += shown
			case matches(want, got) || got == "" && matches(want+"exit status …", messages):
				out += shown
			case *update && !strings.Contains("\n"+want, "\n…\n"):
				out += command + "\n" + got
			default:
				s.t.Errorf("%s:%d: %s prints\n%s%s", p.path, b.line, command, got, messages)
				out += shown
			}
		}
	}
	return out + p.text[end:]
}

// failure matches the messages of a command that has failed. A page may show an error, but may not elide one.
var failure = regexp.MustCompile(`exit status \d+\n$`)

// file names a file that the commands of a page find where they run: the program or the data below it, or one beside the page.
var file = regexp.MustCompile(`<!-- file: (\S+) -->`)

// give writes the files that are named above a block.
func (s *shell) give(p page, above string, b block) {
	for _, m := range file.FindAllStringSubmatch(above, -1) {
		content, err := []byte(b.text), error(nil)
		if b.language == "" || b.language == "python" || filepath.Dir(m[1]) != "." {
			content, err = os.ReadFile(filepath.Join(root, filepath.Dir(p.path), m[1]))
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(s.dir, filepath.Base(m[1])), content, 0o666)
		}
		if err != nil {
			s.t.Fatal(err)
		}
	}
}

// run returns what a command writes to standard output, and its messages. Export and cd are for all commands after them.
func (s *shell) run(command string) (out, messages string) {
	if variables, ok := strings.CutPrefix(command, "export "); ok {
		s.env = append(s.env, strings.Fields(variables)...)
		return "", ""
	}
	if dir, ok := strings.CutPrefix(command, "cd "); ok && !strings.Contains(dir, " ") {
		s.dir = filepath.Join(s.dir, dir)
		return "", ""
	}
	var stdout, stderr bytes.Buffer
	cmd := s.command(command)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		stderr.WriteString(err.Error() + "\n")
	}
	return stdout.String(), stderr.String()
}

func (s *shell) command(text string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", text)
	cmd.Dir, cmd.Env = s.dir, s.env
	return cmd
}
