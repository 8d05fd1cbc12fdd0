package golang

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"
)

// messages hands on what the go command says, line by line. It is called elsewhere than the user is, who finds the files nonetheless.
type messages struct {
	to        io.Writer
	dir, here string // where the go command and the user are
	line      []byte // what has come of one that isn't complete
	notes     []string
}

var place = regexp.MustCompile(`^(\S[^:]*\.go)(:\d+.*)$`)

func (m *messages) Write(text []byte) (int, error) {
	m.line = append(m.line, text...)
	for {
		line, rest, whole := bytes.Cut(m.line, []byte("\n"))
		if !whole {
			return len(text), nil
		}
		if _, err := fmt.Fprintln(m.to, m.found(string(line))); err != nil {
			return 0, err
		}
		m.line = rest
	}
}

// found returns a line with the path of its file from where the user is.
func (m *messages) found(line string) string {
	for _, h := range hints {
		if h.of.MatchString(line) && !strings.Contains(strings.Join(m.notes, "\n"), h.text) {
			m.notes = append(m.notes, h.text)
		}
	}
	parts := place.FindStringSubmatch(line)
	if m.dir == m.here || parts == nil || filepath.IsAbs(parts[1]) {
		return line
	}
	path := filepath.Join(m.dir, parts[1])
	if near, err := filepath.Rel(m.here, path); err == nil && len(near) < len(path) {
		path = near
	}
	return path + parts[2]
}

// end writes what is left, and notes on errors of those who write models in another language otherwise.
func (m *messages) end() {
	if len(m.line) > 0 {
		_, _ = fmt.Fprintln(m.to, m.found(string(m.line)))
	}
	for _, note := range m.notes {
		_, _ = fmt.Fprintf(m.to, "Note: %s.\n", note)
	}
}

// hints are for errors of the compiler.
var hints = []struct {
	of   *regexp.Regexp
	text string
}{
	{regexp.MustCompile(`(operator .* not defined on|mismatched types|cannot convert).*tensor\.Value`), "values are calculated with by methods, a.Mul(b) and a.Lt(b), and where a number comes first by functions, tensor.Sub(1, a)"},
	{regexp.MustCompile(`cannot index .*tensor\.Value`), "a.At(i) is what other languages write a[i]"},
	{regexp.MustCompile(`non-boolean condition in`), "a value that is computed is no condition of Go's if and for: tensor.Select chooses between values, model.Cond between parts of a model"},
	{regexp.MustCompile(`cannot range over .*tensor\.Value`), "a.Dim(0) is how many rows there are; mostly all are calculated with at once"},
	{regexp.MustCompile(`as model\.SiteOption value in argument to \S*Sample`), "Observe takes data: c.Observe(name, distribution, y)"},
}
