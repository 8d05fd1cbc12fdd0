package model_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type monthly struct {
	Month tensor.Value `drey:"month,index=3"`
	Shop  model.Groups `drey:"shop"`
	Price tensor.Value `drey:"price,columns=a|b|c,optional"`
	Warm  tensor.Value `drey:"warm,optional"`
	Kinds int          `drey:"kinds,optional"`
	Rows  int          `drey:"rows,optional"`
	Sold  tensor.Value `drey:"sold,optional"`
}

// otherRows predicts other rows, given the value of each latent site, 1, 2, … one after another, and returns what is expected in them.
func otherRows(t *testing.T, expect func(*model.Context, monthly) tensor.Value, was, now model.Data) ([]float64, error) {
	t.Helper()
	m, b := compile(t, func(c *model.Context, d monthly) {
		mean := expect(c, d)
		row := c.Plate("row", d.Month.Dim(0))
		row.Observe("sold", dist.Normal(row.Deterministic("expected", mean), 1), d.Sold)
	}, was)
	other, err := m.WithRows(now, false)
	if err != nil {
		return nil, err
	}
	drawn := map[string]model.SiteInfo{}
	for _, s := range b.Manifest.Sites {
		drawn[s.Name] = s
	}
	p, err := model.CompilePredictions(other, drawn, false)
	if err != nil {
		return nil, err
	}
	var in []*tensor.Array
	count := 0.0
	for _, s := range p.Manifest.Sites {
		if s.Kind == model.Latent {
			a := tensor.NewArray(tensor.F64, drawn[s.Name].Shape)
			values := make([]float64, len(a.Bits))
			for i := range values {
				count++
				values[i] = count
			}
			in = append(in, tensor.ArrayOf(tensor.F64, a.Shape, values))
		}
	}
	var before []*tensor.Array
	if p.TakesRun() {
		for _, c := range m.Columns {
			before = append(before, c.Array())
		}
	}
	out := run(t, other, p.Predictive, append(in, key(1, 0, 0)...), before...)
	i := slices.IndexFunc(p.Predictive.Out, func(p tensor.Param) bool { return p.Name == "expected" })
	return out[i].Float64s(), nil
}

// TestAsManyRowsAsGroups: what belongs to groups stays, however many rows there are and were; what belongs to rows has no values for others.
func TestAsManyRowsAsGroups(t *testing.T) {
	effects := func(c *model.Context, plate string, n int, options ...model.PlateOption) tensor.Value {
		return c.Plate(plate, n, options...).Sample("of "+plate, dist.Normal(0, 3))
	}
	three := model.Data{"month": []int{0, 1, 2}, "shop": []string{"a", "b", "c"}, "sold": []float64{1, 2, 3}}
	with := func(d model.Data, name string, x any) model.Data {
		out := maps.Clone(d)
		out[name] = x
		return out
	}
	prices := with(three, "price", [][]float64{{1, 0, 0}, {0, 1, 0}, {0, 0, 1}})
	rows := func(months []int, shops []string) model.Data { return model.Data{"month": months, "shop": shops} }
	fewer, same, more := rows([]int{2, 0}, []string{"c", "a"}), rows([]int{2, 2, 0}, []string{"c", "c", "b"}), rows([]int{2, 1, 0, 1}, []string{"a", "a", "a", "b"})
	sold := with(three, "sold", []float64{0, 100, 100})
	one := model.Data{"month": []int{2}, "shop": []string{"a"}, "sold": []float64{1}}
	for _, c := range []struct {
		name   string
		expect func(*model.Context, monthly) tensor.Value
		was    model.Data
		now    model.Data
		want   []float64
	}{
		{"plate, fewer rows", func(c *model.Context, d monthly) tensor.Value { return effects(c, "season", 3).At(d.Month) }, three, fewer, []float64{3, 1}},
		{"plate, as many rows", func(c *model.Context, d monthly) tensor.Value { return effects(c, "season", 3).At(d.Month) }, three, same, []float64{3, 3, 1}},
		{"plate, more rows", func(c *model.Context, d monthly) tensor.Value { return effects(c, "season", 3).At(d.Month) }, three, more, []float64{3, 2, 1, 2}},
		{"Expand", func(c *model.Context, d monthly) tensor.Value {
			return c.Sample("s", dist.Expand(dist.Normal(0, 3), 3)).At(d.Month)
		}, three, same, []float64{3, 3, 1}},
		{"groups with names", func(c *model.Context, d monthly) tensor.Value {
			return effects(c, "place", d.Shop.Len(), model.Coords(d.Shop.Names()...)).At(d.Shop)
		}, three, same, []float64{3, 3, 2}},
		{"matrix", func(c *model.Context, d monthly) tensor.Value {
			s := c.Plate("season", 3).Plate("place", d.Shop.Len()).Sample("s", dist.Normal(0, 3))
			return s.Reshape(9).At(d.Shop.Mul(3).Add(d.Month))
		}, three, same, []float64{9, 9, 4}},
		{"two plates", func(c *model.Context, d monthly) tensor.Value {
			return effects(c, "season", 3).At(d.Month).Add(effects(c, "place", 3).At(d.Shop).Mul(10))
		}, three, more, []float64{43, 42, 41, 52}},
		{"a price for each column", func(c *model.Context, d monthly) tensor.Value {
			return d.Price.MatMul(effects(c, "product", 3))
		}, prices, with(fewer, "price", [][]float64{{0, 1, 0}, {1, 1, 1}}), []float64{2, 6}},
		{"data of the groups, given again", func(c *model.Context, d monthly) tensor.Value {
			return effects(c, "season", d.Warm.Dim(0)).Mul(d.Warm).At(d.Month)
		}, with(three, "warm", []float64{1, 10, 100}), with(same, "warm", []float64{1, 10, 100}), []float64{300, 300, 1}},
		{"a number that isn't that of rows", func(c *model.Context, d monthly) tensor.Value {
			return effects(c, "kind", d.Kinds).Sum().BroadcastTo(d.Month.Dim(0))
		}, with(three, "kinds", 3), with(same, "kinds", 3), []float64{6, 6, 6}},
		{"a number of rows", func(c *model.Context, d monthly) tensor.Value {
			return effects(c, "season", 3).At(d.Month).Add(c.Plate("again", d.Rows).Deterministic("zero", tensor.Lift(0.0).BroadcastTo(d.Rows)))
		}, with(three, "rows", 3), with(fewer, "rows", 2), []float64{3, 1}},
		{"discrete values of groups", func(c *model.Context, d monthly) tensor.Value {
			big := c.Plate("place", d.Shop.Len()).Sample("big", dist.Bernoulli(0.5))
			return big.At(d.Shop).Float().Mul(100).Add(effects(c, "season", 3).Sum().Mul(0))
		}, sold, same, []float64{100, 100, 100}},
		{"one discrete value", func(c *model.Context, d monthly) tensor.Value {
			from := c.Sample("from", dist.Categorical([]float64{0.3, 0.4, 0.3}))
			return d.Month.Ge(from).Float().Mul(100).Add(effects(c, "season", 3).Sum().Mul(0))
		}, sold, same, []float64{100, 100, 0}},
		{"one row", func(c *model.Context, d monthly) tensor.Value { return effects(c, "place", d.Shop.Len()).At(d.Shop) }, one, rows([]int{1, 1}, []string{"a", "a"}), []float64{1, 1}},
		{"one row again", func(c *model.Context, d monthly) tensor.Value { return effects(c, "place", 1).At(d.Shop) }, one, rows([]int{1}, []string{"a"}), []float64{1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got, err := otherRows(t, c.expect, c.was, c.now); err != nil || !slices.Equal(got, c.want) {
				t.Errorf("expected %v, %v, want %v", got, err, c.want)
			}
		})
	}
	for _, c := range []struct{ name, plate, want string }{{"rows", "visit", "--new-groups draws them"}, {"rows that are called as groups", "shop", "size the plate with the groups' Len()"}} {
		for _, now := range []model.Data{fewer, same, more, three} {
			_, err := otherRows(t, func(c2 *model.Context, d monthly) tensor.Value { return effects(c2, c.plate, d.Month.Dim(0)) }, three, now)
			wantError(t, err, `has an element for each row (dimension "`+c.plate+`")`, c.want)
		}
	}
}
