package engines

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
)

// AddRow adds an engine to the table until the end of a test.
func AddRow(t *testing.T, e engine.Engine, traits Traits) {
	before := table
	table = append(slices.Clip(table), row{e.Name(), traits, always(e)})
	t.Cleanup(func() { table = before })
}
