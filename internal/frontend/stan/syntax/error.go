package syntax

import (
	"errors"
	"fmt"
	"strings"
)

// Place names the line for messages, with its file if that is an included one.
func (p Pos) Place() string {
	if p.File == "" {
		return fmt.Sprintf("line %d", p.Line)
	}
	return fmt.Sprintf("%s, line %d", p.File, p.Line)
}

// Error is an error at a position in a program.
type Error struct {
	Pos
	Message string
	Remedy  error  // follows Message, for front ends that can apply it; may be nil
	Text    string // the source line, or "" if unknown
	Limit   bool   // the program exceeds a limit; the message is one line, without the source
	// Printed holds the last lines that the program printed before the error. They follow the source line.
	Printed []string
}

// Errorf returns an Error.
func Errorf(at Pos, format string, args ...any) *Error {
	return &Error{Pos: at, Message: fmt.Sprintf(format, args...)}
}

// Error returns the position and message, followed by the source line with a caret under the column.
func (e *Error) Error() string {
	text := e.Message
	if e.Remedy != nil {
		text += e.Remedy.Error()
	}
	if e.Line == 0 {
		return text
	}
	where := fmt.Sprintf("%s, column %d", e.Place(), e.Column)
	if e.Text == "" {
		return where + ": " + text
	}
	number := fmt.Sprint(e.Line)
	line, before := excerpt([]rune(e.Text), e.Column-1)
	var under strings.Builder
	for i, c := range line {
		if i >= before {
			break
		}
		if c != '\t' {
			c = ' '
		}
		under.WriteRune(c)
	}
	text = fmt.Sprintf("%s: %s\n  %s | %s\n  %s | %s^", where, text, number, string(line), strings.Repeat(" ", len(number)), under.String())
	if len(e.Printed) > 0 {
		text += "\nLast printed:\n  " + strings.Join(e.Printed, "\n  ")
	}
	return text
}

// excerpt shortens a very long line to the part around an offset. It also returns the offset in that part.
func excerpt(line []rune, at int) ([]rune, int) {
	const longest, context = 300, 50
	if len(line) <= longest {
		return line, at
	}
	at = min(max(at, 0), len(line))
	from, to := max(at-context, 0), min(at+context, len(line))
	return []rune("…" + string(line[from:to]) + "…"), at - from + 1
}

// Unwrap returns the remedy, which has the fields of the message.
func (e *Error) Unwrap() error { return e.Remedy }

// WithLine adds the source line to err, if err has a position in the program.
func (t *Source) WithLine(err error) error {
	e := new(Error)
	if !errors.As(err, &e) || e.Text != "" || e.Line < 1 || e.Limit {
		return err
	}
	if lines := strings.Split(t.files[e.File], "\n"); e.Line <= len(lines) {
		e.Text = strings.TrimRight(lines[e.Line-1], " \t\r")
	}
	return err
}
