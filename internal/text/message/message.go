package message

import (
	"fmt"
	"strings"
)

// Message is an error, a note or a piece of advice as programs receive it.
type Message struct {
	Kind  Kind   `json:"kind"`
	Text  string `json:"text"`  // as the command line prints it
	Parts []Part `json:"parts"` // their texts add up to Text
}

// Part is a stretch of a message. It is plain prose unless one of the fields besides Text is set.
type Part struct {
	Text string `json:"text"`
	// Command is a command of the program, such as "run". Option and Value may go with it.
	Command string `json:"command,omitempty"`
	// Option is the name of a flag, without its leading dashes.
	Option string `json:"option,omitempty"`
	// Value is the option's: true, a json.Number or a string. It is nil if the message only names the option.
	Value any `json:"value,omitempty"`
	// Placeholder stands for a value that the user has to supply, such as "FILE".
	Placeholder string `json:"placeholder,omitempty"`
	// GoRemedy is set if Text is the GoRemedy of an [Error], to the kind of that error.
	GoRemedy Kind `json:"go_remedy,omitempty"`
}

// String returns the text, so that a Part can be an argument of a template.
func (p Part) String() string { return p.Text }

// Command returns a template argument that names a command of drey: "drey run".
func Command(name string) Part { return Part{Text: "drey " + name, Command: name} }

// With returns the command with an option, and with its value unless that is "": "drey run --transport".
func (p Part) With(option, value string) Part {
	p.Text, p.Option = strings.TrimSpace(fmt.Sprintf("%s --%s %s", p.Text, option, value)), option
	if value != "" {
		p.Value = value
	}
	return p
}

// Vocabulary describes an option: whether it is a switch, which takes no value, and the words that it accepts. It
// decides that "slice" is a value in "use --kernel slice", and that "out" is none in "leave --kernel out".
// A nil Vocabulary knows no option.
type Vocabulary func(option string) (isSwitch bool, words []string)

// Error returns the message of an error. Its kind is that of the first [Error] in err, or else the given one.
func (v Vocabulary) Error(kind Kind, err error) Message {
	if all := Errors(err); len(all) > 0 {
		kind = all[0].Kind
	}
	return v.Decode(kind, err.Error(), markError(err))
}

// Decode returns the message of a text that was formatted twice, in the styles [Plain] and [Marked].
func (v Vocabulary) Decode(kind Kind, plain, marked string) Message {
	parts := v.unmark(marked)
	if join(parts) != plain { // an argument contained a mark, or a verb cut one off
		parts = []Part{{Text: plain}}
	}
	return Message{Kind: kind, Text: plain, Parts: parts}
}

// Lines splits a message at line breaks, and drops empty lines.
func (m Message) Lines() (lines []Message) {
	var parts []Part
	end := func() {
		if len(parts) > 0 {
			lines, parts = append(lines, Message{m.Kind, join(parts), parts}), nil
		}
	}
	for _, p := range m.Parts {
		for i, text := range strings.Split(p.Text, "\n") {
			if i > 0 {
				end()
			}
			if p.Text = text; text != "" {
				parts = append(parts, p)
			}
		}
	}
	end()
	return lines
}

// Rephrase returns the message with the text that phrase gives each part.
func (m Message) Rephrase(phrase func(Part) string) Message {
	parts := make([]Part, len(m.Parts))
	for i, p := range m.Parts {
		parts[i] = p
		parts[i].Text = phrase(p)
	}
	return Message{m.Kind, join(parts), parts}
}

func join(parts []Part) string {
	var b strings.Builder
	for _, p := range parts {
		b.WriteString(p.Text)
	}
	return b.String()
}
