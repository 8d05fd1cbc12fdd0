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
	Remedy  error  // follows Message, for front ends that can apply it; may be nil
	Text    string // the source line, or "" if unknown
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
	where := fmt.Sprintf("line %d, column %d", e.Line, e.Column)
	if e.File != "" {
		where = e.File + ", " + where
	}
	if e.Text == "" {
		return where + ": " + text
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
	return fmt.Sprintf("%s: %s\n  %s | %s\n  %s | %s^", where, text, number, e.Text, strings.Repeat(" ", len(number)), under.String())
}

// Unwrap returns the remedy, which has the fields of the message.
func (e *Error) Unwrap() error { return e.Remedy }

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
