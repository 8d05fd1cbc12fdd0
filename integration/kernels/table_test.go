//go:build unix

package main

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

func TestTable(t *testing.T) {
	var out strings.Builder
	r := result{kernel: "nuts", perEvaluation: math.Log(0.1 * 0.4), perSecond: math.Log(10 * 1000), failed: []string{"c"}}
	if err := (settings{models: 3}).print(&out, []result{r}); err != nil {
		t.Fatal(err)
	}
	if err := benchtable.Check("../../docs", out.String()); err != nil {
		t.Error(err)
	}
	if want := "| `nuts` | 200 | 100 | 1 of 3 |\n"; !strings.Contains(out.String(), want) {
		t.Errorf("no %q in\n%s", want, &out)
	}
}
