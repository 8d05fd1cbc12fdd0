package summary

// This file phrases the options that advice names for users of the Go library. Python and R do that themselves, from the
// fields of the JSON.

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
)

// An Interface is where the user will type what advice says.
type Interface int

// The interfaces.
const (
	CommandLine Interface = iota // --chains 4
	GoLibrary                    // drey.Chains(4)
)

// Advice is the function Advice for this interface.
func (in Interface) Advice(s *results.Summary) []string { return texts(in.warnings(s)) }

// warnings is Warnings for this interface.
func (in Interface) warnings(s *results.Summary) []message.Warning {
	if in == CommandLine {
		return Warnings(s)
	}
	all := warningsWithFields(s, goVocabulary)
	for i, w := range all {
		all[i].Text = inGo(message.Message(w))
	}
	return all
}

// Phrasef formats a template of package message.
func (in Interface) Phrasef(format string, args ...any) string {
	text := message.Plain.Sprintf(format, args...)
	if in == CommandLine {
		return text
	}
	return inGo(message.Vocabulary(goVocabulary).Decode(message.Note, text, message.Marked.Sprintf(format, args...)))
}

// goVocabulary is the message.Vocabulary of the options to which advice gives a word.
func goVocabulary(option string) (isSwitch bool, words []string) {
	switch option {
	case "kernel":
		return false, settings.KernelsWhere(func(settings.KernelTraits) bool { return true })
	case "guide":
		return false, svi.Guides()
	case "reference":
		return false, []string{plan.FromWide}
	}
	return false, nil
}

// goFunctions has the options and commands that have a function of their own. drey.Setting sets the other options.
var goFunctions = map[string]string{
	"chains": "drey.Chains", "draws": "drey.Draws", "warmup": "drey.Warmup", "stop-ess": "drey.StopESS",
	"kernel": "drey.Kernel", "target-accept": "drey.TargetAccept", "max-tree-depth": "drey.MaxTreeDepth",
	"metric": "drey.Metric", "step-size": "drey.StepSize", "inverse-mass-matrix": "drey.InverseMassMatrix",
	"init": "drey.Init", "transport": "drey.Transport", "guide": "drey.Guide", "steps": "drey.Steps",
	"run": "drey.Sample", "summary": "Posterior.Summary", "loo": "Posterior.LOO", "refit": "Posterior.RefitLOO",
}

// goStrategies has the values of --init that are no file.
var goStrategies = map[any]string{"prior": "model.InitPrior", "median": "model.InitMedian"}

// inGo returns the text of a message with its options as those of the Go library.
func inGo(m message.Message) string {
	text := ""
	for i, p := range m.Parts {
		betweenOptions := p.Text == " " && i > 0 && i+1 < len(m.Parts) && m.Parts[i-1].Value != nil && m.Parts[i+1].Value != nil
		if betweenOptions {
			text += ","
		}
		text += partInGo(p)
	}
	return text
}

func partInGo(p message.Part) string {
	function := goFunctions[p.Option]
	value := "…"
	if word, ok := p.Value.(string); ok {
		value = fmt.Sprintf("%q", word)
	} else if p.Value != nil {
		value = fmt.Sprint(p.Value)
	}
	switch {
	case p.Command == "extend": // the library samples again instead
		return fmt.Sprintf("increase %s by %s", function, value)
	case p.Option == "" && p.Command != "":
		return goFunctions[p.Command]
	case p.Option == "prior":
		return `add "; prior NAME ~ …" to the formula`
	case function == "" && settings.Lookup(p.Option) == nil: // prose, or a flag that the command line gave an opened run
		return p.Text
	case p.Option == "init" && goStrategies[p.Value] != "":
		return fmt.Sprintf("drey.InitStrategy(%s)", goStrategies[p.Value])
	case function == "":
		return fmt.Sprintf("drey.Setting(%q, %s)", p.Option, value)
	case p.Value == nil && p.Placeholder == "":
		return function
	}
	return fmt.Sprintf("%s(%s)", function, value)
}
