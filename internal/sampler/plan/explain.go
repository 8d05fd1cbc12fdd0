package plan

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// undecided is the value of a choice that a dry run leaves open.
const undecided = "undecided"

// Record returns the plan as a run stores it; nil for a variational fit, which has its own settings, or a stored run.
func (p *Plan) Record() *store.Plan {
	c, f := &p.Config, &p.Facts
	if c.Stored || c.IsVariational() {
		return nil
	}
	choice := func(topic, value string) store.PlanChoice {
		return store.PlanChoice{Topic: topic, Value: value, Reason: cmp.Or(p.Reasons[topic], "it was given, or is the default")}
	}
	warmup := choice("warmup", fmt.Sprintf("%d iterations, %s", c.Warmup, c.Adapt))
	if c.Traits().Lockstep {
		warmup.Value = "in lockstep, until the chains have converged"
	} else if c.Pooled() && !c.WholeWarmup {
		warmup.Value = "up to " + warmup.Value
	}
	warmup.Reason = cmp.Or(p.Reasons["warmup"], p.Reasons["init"], p.Reasons["adapt"], warmup.Reason)
	r := &store.Plan{
		Facts:         store.PlanFacts{Parameters: f.Dimension, Rows: f.Rows, DataBytes: f.DataBytes, Parts: f.Parts},
		Choices:       []store.PlanChoice{p.likelihood, p.mapping, p.core, choice("metric", adapt.MetricKind(c.Metric).Name()), warmup, choice("thin", strconv.Itoa(c.Thin))},
		WithoutEffect: p.ignored, Summary: p.summary(),
		MapUntried: p.mapUntried(),
		Drawback:   p.Drawback(),
	}
	if c.StepPrecision != "" {
		r.Choices = append(r.Choices, choice("step_precision", c.StepPrecision))
	}
	r.Choices = append(r.Choices, p.exactRowsChoices()...)
	if c.AutoChains {
		r.Choices = append(r.Choices, p.chainsChoice())
	}
	if p.UnusedGPU != "" {
		r.Choices = append(r.Choices, store.PlanChoice{Topic: "gpu", Value: "unused", Reason: p.UnusedGPU})
	}
	if fit := f.Maps[Multilevel]; fit != nil {
		r.Facts.MapGradients = fit.Gradients
	}
	if f.Structure != nil {
		r.Facts.Local = f.Structure.Local
	}
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.2g", f.GradientSeconds), 64)
	r.Facts.GradientSeconds = store.Float(rounded)
	return r
}

// mapUntried reports whether the run fits no transport map, although with the split kernel it might.
func (p *Plan) mapUntried() bool {
	if p.TriesMap {
		return false
	}
	split := Plan{Config: p.given, Facts: p.Facts, given: p.given}
	split.given.Kernel = string(chain.Split)
	return isPending(split.mapVerdict())
}

// summary returns the plan in one line.
func (p *Plan) summary() string {
	c := &p.Config
	line := c.Kernel
	if !p.UsesMap && !c.Traits().Lacks("metric") {
		line += ", " + adapt.MetricKind(c.Metric).Name() + " metric"
	}
	if p.likelihood.Value != string(InChains) {
		line += ", " + p.likelihood.Value
	}
	if c.Thin > 1 {
		line += fmt.Sprintf(", thinned by %d", c.Thin)
	}
	if c.AutoChains {
		line += ", " + p.length()
	}
	line += ": " + p.core.Reason
	for _, a := range p.core.Rejected {
		if c.AutoChains && chain.Kernel(a.Name).Traits().Lockstep {
			line += "; not " + a.Name + ": " + a.Reason
		}
	}
	var names []string
	for _, s := range p.ignored {
		names = append(names, s.Name)
	}
	if len(names) > 0 {
		line += "; without effect: " + strings.Join(names, ", ")
	}
	return line
}

// Explain returns a recorded plan in full: a line for its facts, for each choice, and for each alternative.
func Explain(r *store.Plan) []string {
	f := r.Facts
	facts := fmt.Sprintf("dimension %d", f.Parameters)
	if f.Local > 0 {
		facts += fmt.Sprintf(", of which %d local", f.Local)
	}
	if f.Rows > 0 {
		facts += fmt.Sprintf("; rows read by a gradient: %d (%s)", f.Rows, phrase.Bytes(f.DataBytes))
	}
	if f.Parts > 0 {
		facts += fmt.Sprintf(", in %d parts for idle cores", f.Parts)
	}
	lines := []string{"facts: " + facts}
	for _, c := range r.Choices {
		lines = append(lines, fmt.Sprintf("%s: %s: %s", c.Topic, c.Value, c.Reason))
		for _, a := range c.Rejected {
			lines = append(lines, fmt.Sprintf("  not %s: %s", a.Name, a.Reason))
		}
	}
	for _, s := range r.WithoutEffect {
		lines = append(lines, fmt.Sprintf("without effect: %s: %s", s.Name, s.Reason))
	}
	return lines
}
