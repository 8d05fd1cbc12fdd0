package block

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestPolarCoordinates has two packed factors of each order between other parameters.
func TestPolarCoordinates(t *testing.T) {
	g := testmodels.NewGenerator(1)
	for order := 1; order <= 4; order++ {
		size := order * (order + 1) / 2
		run := testmodels.RunOf(func(c *model.Context) {
			c.Sample("first", dist.Normal(0, 1))
			testmodels.Standard(c, "packed", 2, size)
			c.Sample("last", dist.Normal(0, 1))
		})
		site := run.Manifest.Site("packed")
		site.Constraint, site.Shape = structure.PackedCholesky, []int{2, size}
		rows, s := findPolarRows(&run.Manifest), testmodels.Must(polarStructure(run))
		if len(rows) != 2*(order-1) || (s.Coordinates == nil) != (order == 1) {
			t.Fatalf("order %d: the rows are %v", order, rows)
		}
		if order == 1 {
			continue
		}
		toModel, v := testmodels.Evaluator(s.Coordinates, nil), g.Normals(run.Manifest.Dimension, 1)
		position, _ := toModel(v)
		for _, r := range rows {
			row := append(slices.Clone(position[r.from:r.to-1]), math.Exp(position[r.to-1]))
			if sd := vec.Norm(row); !(math.Abs(sd-math.Exp(v[r.to-1])) < 1e-12 && math.Abs(row[0]/sd-math.Tanh(v[r.from])) < 1e-12) {
				t.Errorf("order %d: %v gives the row %v", order, v[r.from:r.to], row)
			}
		}
		if back := rows.fromModel(position); !(vec.Norm(vec.Plus(back, -1, v)) < 1e-10) {
			t.Errorf("order %d: the inverse gives %v, want %v", order, back, v)
		}
		if e := testmodels.LogDetError(toModel, v); !(math.Abs(e) < 1e-6) {
			t.Errorf("order %d: the log determinant is off by %v", order, e)
		}
	}
	empty := bundle.SiteInfo{Kind: bundle.Latent, Constraint: structure.PackedCholesky, Shape: []int{0}}
	if rows := findPolarRows(&bundle.Manifest{Sites: []bundle.SiteInfo{empty}}); rows != nil {
		t.Errorf("an empty factor has the rows %v", rows)
	}
}
