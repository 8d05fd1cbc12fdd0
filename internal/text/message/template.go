package message

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Style says how a template is formatted. Code that assembles sentences from strings takes a Style, and is run once
// in each where fields are wanted.
type Style bool

// The styles.
const (
	Plain  Style = false // as fmt does it
	Marked Style = true  // with marks around the fields, for [Vocabulary.Decode] only
)

// Sprintf formats a template.
func (s Style) Sprintf(format string, args ...any) string {
	if s == Plain {
		return fmt.Sprintf(format, args...)
	}
	return mark(format, args)
}

// Errorf is fmt.Errorf for a template. The error keeps its fields however it is wrapped.
func Errorf(format string, args ...any) error {
	return &templated{fmt.Errorf(format, args...), mark(format, args)}
}

// New is Errorf for a template without verbs, such as one from a table.
func New(template string) error {
	return &templated{errors.New(template), mark(strings.ReplaceAll(template, "%", "%%"), nil)}
}

type templated struct {
	error
	marked string
}

func (t *templated) Unwrap() error { return t.error }

// Marks are Unicode noncharacters, which are reserved for a program's internal use. An option of a template becomes
// open name separator word separator value close, and a Part that is an argument becomes open JSON close.
const (
	openMark      = "\ufdd0"
	separatorMark = "\ufdd1"
	closeMark     = "\ufdd2"
)

// optionSyntax matches an option in a template. The groups are what precedes it, its name, and then either its value
// (in quotes, or beginning with a verb or a digit) or the next word, which may be a value or prose.
var optionSyntax = sync.OnceValue(func() *regexp.Regexp {
	const verb = `%[-+#.\d\[\]]*[a-z]`
	return regexp.MustCompile(`(^|[\s("])--([a-z]+(?:-[a-z]+)*|` + verb + `)` +
		`(?: ('[^']*'|(?:` + verb + `|\d)(?:[=./]?(?:` + verb + `|\w))*)| ([A-Za-z]+(?:-[a-z]+)*))?`)
})

func mark(format string, args []any) string {
	if strings.Contains(format, "--") {
		format = optionSyntax().ReplaceAllString(format,
			"${1}"+openMark+"${2}"+separatorMark+"${4}"+separatorMark+"${3}"+closeMark)
	}
	args = slices.Clone(args)
	for i, arg := range args {
		switch arg := arg.(type) {
		case Part:
			args[i] = markPart(arg)
		case error:
			args[i] = errors.New(markError(arg))
		}
	}
	return fmt.Errorf(format, args...).Error() // Errorf, because the template may have %w
}

func markPart(p Part) string {
	text, _ := json.Marshal(p) // strings and scalars always marshal
	return openMark + string(text) + closeMark
}

// markError returns the text of an error with the fields of the errors that it wraps.
func markError(err error) string {
	var causes []error
	switch e := err.(type) {
	case *templated:
		return e.marked
	case *Error:
		if e.GoRemedy != "" {
			return markError(e.Err) + markPart(Part{Text: e.GoRemedy, GoRemedy: e.Kind})
		}
		return markError(e.Err)
	case interface{ Unwrap() error }:
		causes = []error{e.Unwrap()}
	case interface{ Unwrap() []error }:
		causes = e.Unwrap()
	}
	// Other wrappers quote their causes in order, and don't say where.
	var b strings.Builder
	rest := err.Error()
	for _, cause := range causes {
		if cause == nil {
			continue
		}
		if before, after, ok := strings.Cut(rest, cause.Error()); ok {
			b.WriteString(before + markError(cause))
			rest = after
		}
	}
	return b.String() + rest
}

// unmark splits a marked text into parts.
func (v Vocabulary) unmark(marked string) (parts []Part) {
	prose := ""
	for marked != "" {
		before, rest, found := strings.Cut(marked, openMark)
		if prose += before; prose != "" {
			parts, prose = append(parts, Part{Text: prose}), ""
		}
		if !found {
			break
		}
		var field string
		var p Part
		field, marked, _ = strings.Cut(rest, closeMark)
		if f := strings.Split(field, separatorMark); len(f) == 3 {
			p, prose = v.option(f[0], f[1], f[2])
		} else if json.Unmarshal([]byte(field), &p) != nil {
			return nil
		} else if text, ok := p.Value.(string); ok {
			p.Value = typed(text)
		}
		parts = append(parts, p)
	}
	if prose != "" {
		parts = append(parts, Part{Text: prose})
	}
	return parts
}

// option returns the part of an option, and what of the text after its name is prose rather than its value.
func (v Vocabulary) option(name, word, value string) (p Part, prose string) {
	p = Part{Text: "--" + name, Option: name}
	var isSwitch bool
	var words []string
	if v != nil {
		isSwitch, words = v(name)
	}
	next := word + value
	if next != "" {
		next = " " + next
	}
	switch {
	case isSwitch:
		p.Value = true
		return p, next
	case value != "":
		p.Value = typed(value)
	case slices.Contains(words, word):
		p.Value = word
	case word == strings.ToUpper(word):
		p.Placeholder = word
	default:
		return p, next
	}
	p.Text += next
	return p, ""
}

// typed returns the text of a value as a number if it is one, and otherwise without a shell's quotes.
func typed(value string) any {
	var number json.Number
	switch {
	case len(value) > 1 && value[0] == '\'' && value[len(value)-1] == '\'':
		return value[1 : len(value)-1]
	case json.Unmarshal([]byte(value), &number) == nil && string(number) == value:
		return number
	}
	return value
}
