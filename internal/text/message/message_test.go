package message_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/text/message"
)

var vocabulary = message.Vocabulary(func(option string) (bool, []string) {
	return option == "overwrite", map[string][]string{"kernel": {"nuts", "slice"}, "metric": {"low-rank"}}[option]
})

// fields shows each field of a message in angle brackets.
func fields(m message.Message) string {
	return m.Rephrase(func(p message.Part) string {
		if p == (message.Part{Text: p.Text}) {
			return p.Text
		}
		value, _ := json.Marshal(p.Value)
		all := fmt.Sprintf("%s %s %s %s %s", p.Command, p.Option, value, p.Placeholder, p.GoRemedy)
		return "<" + strings.Join(strings.Fields(strings.Replace(all, "null", "", 1)), " ") + ">"
	}).Text
}

func TestErrors(t *testing.T) {
	chains := message.Errorf("--%s %d: want at least 1", "chains", 0)
	data := &message.Error{Kind: message.NotNumeric, Err: errors.New("x has text"), GoRemedy: "; use model.Groups"}
	for want, err := range map[string]error{
		`try <target-accept 0.95>.`:              message.Errorf("try --target-accept %.3g.", 0.95),
		`several (<chains 4>).`:                  message.New("several (--chains 4)."),
		`use <kernel "slice">, 5 % less`:         message.New("use --kernel slice, 5 % less"),
		`<metric "low-rank"> or <kernel> out`:    message.New("--metric low-rank or --kernel out"),
		`<overwrite true> replaces <data FILE>`:  message.New("--overwrite replaces --data FILE"),
		`<kernel "gibbs(nuts: a b)">, which`:     message.Errorf("--kernel 'gibbs(nuts: %s)', which", "a b"),
		`<subsample "row=4100">, or`:             message.Errorf("--subsample %s=%.0f, or", "row", 4100.0),
		`<by "x">: <at "x=1">`:                   message.Errorf("--by %s: --at '%[1]s=1'", "x"),
		`<run>, or <extend draws 50>`:            message.Errorf("%s, or %s", message.Command("run"), message.Command("extend").With("draws", "50")),
		`no column "--chains 4" for <of>`:        message.Errorf("no column %q for --of", "--chains 4"),
		"run: <chains 0>: want at least 1\nEOF!": fmt.Errorf("run: %w!", errors.Join(chains, io.EOF)),
		`<data>: x has text<not_numeric>`:        message.Errorf("--data: %w", data),
		"\ufdd0 --seed 1":                        message.Errorf("%s --seed 1", "\ufdd0"),
	} {
		m := vocabulary.Error(message.Failure, err)
		if got := fields(m); got != want || m.Text != err.Error() {
			t.Errorf("%q has the fields %q and the text %q, want %q", err, got, m.Text, want)
		}
	}
	wrapped := message.Errorf("--data: %w, %w", data, io.EOF)
	if kind := vocabulary.Error(message.Failure, wrapped).Kind; kind != message.NotNumeric || !errors.Is(wrapped, io.EOF) {
		t.Errorf("kind %q, or a cause is lost", kind)
	}
}

func TestStylesAndLines(t *testing.T) {
	sentence := func(s message.Style) string {
		return "It diverged:\n\n" + s.Sprintf("use --step-size %g", 0.5) + "."
	}
	text, err := json.Marshal(vocabulary.Decode("divergences", sentence(message.Plain), sentence(message.Marked)).Lines())
	const want = `[{"kind":"divergences","text":"It diverged:","parts":[{"text":"It diverged:"}]},` +
		`{"kind":"divergences","text":"use --step-size 0.5.","parts":[{"text":"use "},` +
		`{"text":"--step-size 0.5","option":"step-size","value":0.5},{"text":"."}]}]`
	if err != nil || string(text) != want {
		t.Errorf("got %s, %v, want %s", text, err, want)
	}
}
