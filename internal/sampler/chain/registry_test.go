package chain

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// TestEveryRowIsImplemented is the converse of the check in register.
func TestEveryRowIsImplemented(t *testing.T) {
	for _, row := range settings.KernelTable() {
		if _, err := Kernel(row.Name).find(); err != nil {
			t.Error(err)
		}
	}
}

// TestRowsNameKernelSettings catches a misspelt setting in a row, which would silently be missing from run.json.
func TestRowsNameKernelSettings(t *testing.T) {
	for _, row := range settings.KernelTable() {
		for _, name := range row.Settings {
			has := func(d settings.Definition) bool { return d.Name == name && slices.Contains(d.Of, row.Name) }
			if !slices.ContainsFunc(settings.All(), has) {
				t.Errorf("the row of %s names %q, which is not a field of settings.Kernels", row.Name, name)
			}
		}
	}
}

// TestTargetsAgreeWithLibrary compares the table with the rates that pkg/kernels and pkg/adapt recommend to their users.
func TestTargetsAgreeWithLibrary(t *testing.T) {
	for kernel, want := range map[Kernel]float64{
		NUTS: adapt.DefaultDualAveraging().TargetAcceptanceRate, MALA: kernels.MALA{}.TargetAcceptanceRate(),
		Slice: kernels.Slice{}.TargetAcceptanceRate(), Barker: kernels.Barker{}.TargetAcceptanceRate(),
		AIES: kernels.AIES{}.TargetAcceptanceRate(), ESS: kernels.ESS{}.TargetAcceptanceRate(),
		ChEES: kernels.ChEES{}.TargetAcceptanceRate(),
	} {
		if got := kernel.DefaultTargetAccept(); got != want {
			t.Errorf("%s: the table has %v, the library %v", kernel, got, want)
		}
	}
}
