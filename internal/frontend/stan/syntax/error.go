package syntax

import (
	"errors"
	"fmt"
	"strings"
)

// Error is an error at a position in a program.
type Error struct {
	Pos
	Message string
	Text    string // the source line, or "" if unknown
}

// Errorf returns an Error.
func Errorf(at Pos, format string, args ...any) *Error {
	return &Error{Pos: at, Message: fmt.Sprintf(format, args...)}
}

// Error returns the position and message, followed by the source line with a caret under the column.
func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Message
	}
	where := fmt.Sprintf("line %d, column %d", e.Line, e.Column)
	if e.File != "" {
		where = e.File + ", " + where
	}
	if e.Text == "" {
		return where + ": " + e.Message
	}
	number := fmt.Sprint(e.Line)
	var under strings.Builder
	for i, c := range []rune(e.Text) {
		if i >= e.Column-1 {
			break
		}
		if c != '\t' {
			c = ' '
		}
		under.WriteRune(c)
	}
	return fmt.Sprintf("%s: %s\n  %s | %s\n  %s | %s^", where, e.Message, number, e.Text, strings.Repeat(" ", len(number)), under.String())
}

// WithLine adds the source line to err, if err has a position in the program.
func (t *Source) WithLine(err error) error {
	e := new(Error)
	if !errors.As(err, &e) || e.Text != "" || e.Line < 1 {
		return err
	}
	if lines := strings.Split(t.files[e.File], "\n"); e.Line <= len(lines) {
		e.Text = strings.TrimRight(lines[e.Line-1], " \t\r")
	}
	return err
}
