package plan

import "testing"

// TestChooseTarget: hmcecs takes longer steps with many rows for each parameter, unless the user says otherwise.
func TestChooseTarget(t *testing.T) {
	for _, c := range []struct {
		kernel string
		rows   int
		say    float64
		want   float64 // 0: the kernel's own
	}{{"hmcecs", 1000, 0, 0.6}, {"hmcecs", 999, 0, 0}, {"hmcecs", 1000, 0.8, 0.8}, {"surrogate", 1000, 0, 0}} {
		cfg := DefaultConfig()
		cfg.Kernel, cfg.TargetAccept = c.kernel, c.say
		p := ofLevels(t, cfg, c.rows, 1)
		if p.Config.TargetAccept != c.want {
			t.Errorf("%+v: %v", c, p.Config.TargetAccept)
		}
	}
}
