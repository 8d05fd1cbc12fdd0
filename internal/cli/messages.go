package cli

import (
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
)

// messagesVariable, set to "json", makes errors and notes events on standard error, with their kinds and fields.
const messagesVariable = "DREY_MESSAGES"

func jsonMessages() bool { return os.Getenv(messagesVariable) == "json" }

// messageEvent is an event with a kind and fields.
type messageEvent struct {
	Event string `json:"event"`          // error, note or problem
	File  string `json:"file,omitempty"` // of a problem: the data file of --each that has it
	message.Message
}

// reportError is printError for programs: an event for each line of the error.
func (c *command) reportError(err error, status int) {
	kind := message.Failure
	if status == ExitUsage {
		kind = message.InvalidInput
	}
	source := sourceLine(err)
	if err = chain.WithStartFields(err); source != "" {
		err = message.Errorf("%w\n%s", err, source)
	}
	for _, line := range c.vocabulary().Error(kind, err).Lines() {
		line = line.Rephrase(func(p message.Part) string { return shorten(p.Text) })
		c.events().write(messageEvent{Event: "error", Message: line})
	}
}

// reportProblems tells programs of the errors and warnings of each file of --each.
func (c *command) reportProblems(all *summary.Each) {
	if !jsonMessages() {
		return
	}
	for _, f := range all.Fits {
		var problems []message.Message
		if f.Err != nil {
			problems = all.Vocabulary.Error(message.Failure, f.Err).Lines()
		} else if f.Summary != nil {
			s := *f.Summary
			summary.Annotate(&s, all.Vocabulary)
			for _, w := range s.Warnings {
				problems = append(problems, message.Message(w))
			}
		}
		for _, m := range problems {
			c.events().write(messageEvent{Event: "problem", File: f.Name, Message: m})
		}
	}
}

// notef writes a note from a template of package message.
func (c *command) notef(format string, args ...any) {
	text := message.Plain.Sprintf(format, args...)
	if !jsonMessages() {
		c.note(text)
		return
	}
	m := c.vocabulary().Decode(message.Note, text, message.Marked.Sprintf(format, args...))
	c.events().write(messageEvent{Event: "note", Message: m})
}

// vocabulary describes the flags of all commands. It builds them only when a message names an option.
func (c *command) vocabulary() message.Vocabulary {
	var words map[string][]string
	takesValue := map[string]bool{}
	add := func(f *pflag.Flag) {
		kind := f.Value.Type()
		takesValue[f.Name] = takesValue[f.Name] || kind != "bool"
		if strings.Contains(kind, "|") {
			words[f.Name] = append(words[f.Name], strings.Split(kind, "|")...)
		}
	}
	return func(option string) (bool, []string) {
		if words == nil {
			words = map[string][]string{"init": { // which also takes a file, and so declares no words
				string(model.InitUniform), string(model.InitMedian), string(model.InitMean),
				string(model.InitPrior), string(model.InitFeasible),
			}}
			for _, cmd := range c.Commands().Commands() {
				cmd.Flags().VisitAll(add)
			}
		}
		valued, known := takesValue[option]
		return known && !valued, words[option]
	}
}
