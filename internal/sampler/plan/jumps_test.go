package plan

import (
	"errors"
	"strings"
	"testing"
)

func TestJumps(t *testing.T) {
	joined := func(x MapFit) edit {
		return all(modes(SeveralModes), func(f *Facts, _ *Config) { f.Maps[AllModes] = &x })
	}
	good := joined(MapFit{Steps: 3, StepSize: 0.8, Modes: 2})
	quick, grouped := all(regression, rows(10)), all(multilevel, rows(2000))
	for name, c := range map[string]struct {
		model    edit
		measured string
		whyNot   string // "" if the chains jump
	}{
		"quick model":      {all(quick, good), "structure audit modes", ""},
		"local parameters": {all(grouped, good), "structure audit modes", ""},
		"one chain":        {all(grouped, good, set("chains", 1)), "structure audit modes", ""},
		"split":            {all(quick, good, set("kernel", "split")), "structure audit modes", ""},
		"many rows":        {all(regression, rows(200_000), good), "structure audit modes", ""},
		"correlations":     {all(grouped, effects, correlated, good), "structure audit blocks modes", ""},
		"bumps":            {all(grouped, effects, correlated, good, blockFit(MapFit{Steps: 2, StepSize: 0.8, InAllModes: true})), "structure audit blocks", "agreed across"},
		"refused":          {all(grouped, joined(MapFit{Reason: errors.New("diverged")})), "structure audit modes map", "diverged"},
		"own metric":       {all(grouped, good, set("kernel", "split"), set("metric", "dense")), "structure audit map", "a metric was given"},
		"many parameters":  {all(parameters(6000, 3), rows(8000), good), "structure audit map", "more than 5000 parameters"},
	} {
		truth, cfg := world(c.model)
		p, measured, err := decide(cfg, truth)
		if err != nil || measured != c.measured || p.jumps() != (c.whyNot == "") {
			t.Errorf("%s: jumps %v after %q: %v", name, p.jumps(), measured, err)
		}
		if p.jumps() && (p.Config.Kernel != "split" || p.Form != InChains || p.Config.StepSize != 0.8) {
			t.Errorf("%s: %s", name, p.Record().Summary)
		}
		_, explained, found := strings.Cut(strings.Join(Explain(p.Record()), "\n"), "not jumps: ")
		if line, _, _ := strings.Cut(explained, "\n"); found == p.jumps() || !strings.Contains(line, c.whyNot) {
			t.Errorf("%s: the plan says %q, want %q", name, line, c.whyNot)
		}
	}
}
