package predict

import (
	"strings"
	"testing"
)

func TestPaddedKeys(t *testing.T) {
	for _, c := range []struct {
		groups, keys string
		rules        KeyRules
		refused      string
	}{
		{groups: "1.1 1.2", keys: "1.10", refused: "1.10"},
		{groups: "1.1 1.2", keys: "1,10 1,10", refused: "1,10"},
		{groups: "1.1 1.2", keys: "1.10 1.2", refused: "1.10"},
		{groups: "1.1 1.2", keys: "1.10 1.1", rules: KeyRules{IsBlock: true}, refused: "1.10"},
		{groups: "1.1 1.2", keys: "1.10 1.11", rules: KeyRules{NewGroups: true}, refused: "1.10"},
		{groups: "1.1 1.2", keys: "1.10 1.2", rules: KeyRules{NewGroups: true}},
		{groups: "1.1 1,10", keys: "1.10"},
		{groups: "0.5 0.75", keys: "0.50 0.75"},
		{groups: "0.5 1", keys: "0.50 1.00"},
		{groups: "0.5 0.75", keys: "0.50", rules: KeyRules{IsBlock: true}},
		{groups: "1.5 2", keys: "2.00 1.5 NA"},
	} {
		if key, _ := c.rules.padded(strings.Fields(c.groups), strings.Fields(c.keys)); key != c.refused {
			t.Errorf("%+v: refused %q", c, key)
		}
	}
}
