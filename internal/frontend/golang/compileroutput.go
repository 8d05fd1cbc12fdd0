package golang

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/drey-sampler/drey/internal/system/memo"
)

// compilerOutput forwards the go command's output line by line, making file paths relative to the user's directory and
// collecting hints for common mistakes.
type compilerOutput struct {
	to        io.Writer
	dir, here string // working directories of the go command and of the user
	line      []byte // an incomplete last line
	notes     []string
}

var position = memo.Regexp(`^(\S[^:]*\.go)(:\d+.*)$`)

func (m *compilerOutput) Write(text []byte) (int, error) {
	m.line = append(m.line, text...)
	for {
		line, rest, whole := bytes.Cut(m.line, []byte("\n"))
		if !whole {
			return len(text), nil
		}
		if _, err := fmt.Fprintln(m.to, m.relocate(string(line))); err != nil {
			return 0, err
		}
		m.line = rest
	}
}

// relocate returns line with its file path relative to the user's directory, and records any hint for it.
func (m *compilerOutput) relocate(line string) string {
	for _, h := range hints {
		if h.of().MatchString(line) && !strings.Contains(strings.Join(m.notes, "\n"), h.text) {
			m.notes = append(m.notes, h.text)
		}
	}
	parts := position().FindStringSubmatch(line)
	if m.dir == m.here || parts == nil || filepath.IsAbs(parts[1]) {
		return line
	}
	path := filepath.Join(m.dir, parts[1])
	if near, err := filepath.Rel(m.here, path); err == nil && len(near) < len(path) {
		path = near
	}
	return path + parts[2]
}

// end flushes the last line and prints the hints.
func (m *compilerOutput) end() {
	if len(m.line) > 0 {
		_, _ = fmt.Fprintln(m.to, m.relocate(string(m.line)))
	}
	for _, note := range m.notes {
		_, _ = fmt.Fprintf(m.to, "Note: %s.\n", note)
	}
}

// hints explain compiler errors that come from habits of Stan or Python.
var hints = []struct {
	of   func() *regexp.Regexp
	text string
}{
	{memo.Regexp(`(operator .* not defined on|mismatched types|cannot convert).*tensor\.Value`), "values have methods instead of operators: a.Mul(b), a.Lt(b). If a number comes first, use a function: tensor.Sub(1, a)"},
	{memo.Regexp(`cannot index .*tensor\.Value`), "write a.At(i) for a[i]"},
	{memo.Regexp(`non-boolean condition in`), "Go's if and for can't test a traced value: use tensor.Select to choose between values, or model.Cond between parts of a model"},
	{memo.Regexp(`cannot range over .*tensor\.Value`), "a value can't be ranged over: operations apply to all rows at once, and a.Dim(0) is the number of rows"},
	{memo.Regexp(`as model\.SiteOption value in argument to \S*Sample`), "observed data go to Observe: c.Observe(name, distribution, y)"},
}
