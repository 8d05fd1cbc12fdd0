package plan

import "testing"

func TestWarmupUnderMap(t *testing.T) {
	given := set("warmup", 300)
	limit := func(_ *Facts, c *Config) { c.WarmupIsLimit = true }
	many := set("chains", 16)
	for name, c := range map[string]struct {
		settings edit
		want     int
	}{
		"default":           {all(), mapWarmup},
		"given":             {given, 300},
		"a limit":           {all(given, limit), mapWarmup},
		"a low limit":       {all(set("warmup", 2), limit), 2},
		"many chains":       {all(given, many), mapWarmup},
		"whole":             {all(given, many, set("whole-warmup", true)), 300},
		"saved":             {all(given, limit, set("save-warmup", true)), 300},
		"a metric to adapt": {all(given, limit, set("metric", "dense")), 300},
	} {
		p := Plan{Config: DefaultConfig(), UsesMap: true, Reasons: map[string]string{}}
		all(set("kernel", "split"), c.settings)(&p.Facts, &p.Config)
		p.given = p.Config
		p.resolveDefaults()
		if p.Config.Warmup != c.want {
			t.Errorf("%s: %d transitions, want %d", name, p.Config.Warmup, c.want)
		}
	}
}
