package main

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

func TestManualTables(t *testing.T) {
	states, ratios := make([]state, 3), []float64{2, 1.5, 1.9}
	states[0].resident, states[1].resident, states[2].resident = 5e6, 9e6, 7e6
	text := commitTable(states, false) + commitTable(states, true) + scalingTable(ratios, ratios) + passesTable(ratios, ratios)
	if err := benchtable.Check("../../../docs", text); err != nil {
		t.Error(err)
	}
	for _, want := range []string{" | 9 |\n", "| two workers | 1.90 [1.50, 2.00] |\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}
