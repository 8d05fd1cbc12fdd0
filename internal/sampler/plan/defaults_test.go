package plan

import (
	"testing"

	"github.com/drey-sampler/drey/internal/settings"
)

// TestRulesAreDocumented checks that every rule of a setting with a flag has a reason, and describes its condition.
func TestRulesAreDocumented(t *testing.T) {
	for _, d := range defaults {
		for i, r := range d.rules {
			if settings.Lookup(d.setting).Help != "" && (r.why == "" && r.explain == nil || (r.when == "") != (r.applies == nil)) {
				t.Errorf("rule %d of %s lacks a reason or a description", i, d.setting)
			}
		}
	}
	target := settings.Lookup("target-accept")
	for kernel, want := range map[string]string{"mala": "0.574", "hmcecs": "0.6 under separation; 0.6 with 1000 or more rows per parameter; otherwise 0.9"} {
		if got := DescribeDefault(target, kernel); got != want {
			t.Errorf("%s: %q, want %q", kernel, got, want)
		}
	}
}
