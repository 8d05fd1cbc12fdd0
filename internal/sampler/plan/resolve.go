package plan

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// This file applies the rules of defaults.go to a run, and describes them for the help.

// resolveDefaults sets every setting that the user left to drey. It needs the programs that the chains will run.
func (p *Plan) resolveDefaults() error {
	if p.Config.stored {
		return nil
	}
	if err := p.tryBlockSums(); err != nil {
		return err
	}
	p.normaliseMetric()
	for _, d := range defaults {
		p.resolve(d.setting)
	}
	return p.explainBlockTargets()
}

// explainBlockTargets records the target acceptance rate of each Gibbs block that has a step size, with its reason.
func (p *Plan) explainBlockTargets() error {
	blocks, err := settings.ParseBlocks(p.Config.Gibbs)
	var reasons []string
	for _, b := range blocks {
		if rate, why := b.TargetAccept(p.Config.TargetAccept); rate < 1 && !b.Traits().NoStepSize {
			reasons = append(reasons, fmt.Sprintf("%s has the target acceptance rate %v: %s", b.Kernel, rate, why))
		}
	}
	if len(reasons) > 0 {
		p.reasons["gibbs"] = strings.Join(reasons, "; ")
	}
	return err
}

// resolve applies the first matching rule of a setting, unless the user gave a value.
func (p *Plan) resolve(setting string) {
	d, c, kernel := settings.Lookup(setting), &p.Config, p.Config.Traits()
	if c.stored || !d.IsAuto(&p.given) {
		return
	}
	for _, r := range rulesOf(setting) {
		value := r.value(kernel)
		if value == "" || r.applies != nil && !r.applies(p) {
			continue
		}
		why := r.why
		switch {
		case r.explain != nil:
			why = r.explain(p, d)
		case r.compute != nil:
			d.MustParse(&c.Settings, fmt.Sprint(r.compute(p)))
		default:
			d.MustParse(&c.Settings, value)
		}
		if why != "" && c.Has(d) && d.Offered(c.IsVariational()) && !kernel.Lacks(setting) {
			p.reasons[d.Key] = why
		}
		return
	}
}

func rulesOf(setting string) []rule {
	for _, d := range defaults {
		if d.setting == setting {
			return d.rules
		}
	}
	return nil
}

// DescribeDefault describes how a setting's default is chosen for a kernel. It returns "" for a constant default.
func DescribeDefault(d *settings.Definition, kernel string) string {
	var cases []string
	for _, r := range rulesOf(d.Name) {
		value := r.value(settings.TraitsOf(kernel))
		switch {
		case value == "":
			continue
		case d.Name == "metric":
			value = adapt.MetricKind(value).Name()
		case value == "true":
			value = "on"
		}
		if r.applies != nil {
			cases = append(cases, value+" "+r.when)
			continue
		}
		if len(cases) > 0 {
			value = "otherwise " + value
		}
		return strings.Join(append(cases, value), "; ")
	}
	if len(cases) == 0 {
		return d.Auto
	}
	return strings.Join(cases, "; ")
}

// DefaultAdapt returns the value that the setting Adapt gets by default, given the other settings of a run.
func DefaultAdapt(s settings.Settings) string {
	p := &Plan{Config: Config{Run: settings.Run{Settings: s}}, given: settings.Default(), reasons: map[string]string{}}
	p.resolve("adapt")
	return p.Config.Adapt
}
