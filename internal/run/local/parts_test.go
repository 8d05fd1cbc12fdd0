package local_test

import (
	"cmp"
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/parquet"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type visits struct {
	City  model.Groups `drey:"city"`
	Price tensor.Value `drey:"price,standardise"`
	Buys  tensor.Value `drey:"buys"`
}

func buying(c *model.Context, d visits) {
	mu := c.Sample("mu", dist.Normal(0, 1.5))
	b := c.Sample("b", dist.Normal(0, 1))
	a := c.Plate("city", d.City.Len()).Sample("a", dist.Normal(mu, 1))
	c.Plate("visitor", d.Buys.Dim(0)).Observe("buys", dist.BernoulliLogits(a.At(d.City).Add(b.Mul(d.Price.Square()))), d.Buys)
}

// writeVisits writes a Parquet file with row groups of the given size, and the given number of purchases in the last
// row.
func writeVisits(t *testing.T, path string, last int64, groups ...int) {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	w, err := parquet.NewWriter(f, []parquet.Column{{Name: "price", Type: parquet.Double}, {Name: "city", Type: parquet.Int64}, {Name: "buys", Type: parquet.Int64}}, "")
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	for g, n := range groups {
		err = errors.Join(err, w.Group(func(column int) ([]byte, error) {
			price, whole := make([]float64, n), tensor.NewArray(tensor.I64, []int{n})
			for i := range n {
				price[i] = math.Sqrt(float64((rows + i) * 7 % 1000))
				switch row := rows + i; {
				case column == 1:
					whole.Bits[i] = uint64(row * 13 % 5)
				case row*31%97 < 40:
					whole.Bits[i] = 1
				}
			}
			if column == 0 {
				return model.ColumnOf("", tensor.ArrayOf(tensor.F64, []int{n}, price)).Bytes, nil
			}
			if column == 2 && g == len(groups)-1 {
				whole.Bits[n-1] = uint64(last)
			}
			return model.ColumnOf("", whole).Bytes, nil
		}))
		rows += n
	}
	if err := errors.Join(err, w.Close(), f.Close()); err != nil {
		t.Fatal(err)
	}
}

// inParts returns a model of a file that is read one part at a time.
func inParts[D any](t *testing.T, fn func(*model.Context, D), path string) modeldata.Model {
	t.Helper()
	table, err := datafile.Options{}.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	parts := shards.PartsOf(table)
	m, err := model.FunctionOf(fn).NewOfParts(model.F64, "buying", parts)
	if err != nil {
		t.Fatal(err)
	}
	out, err := modeldata.OutOfCore(m, parts, 1<<20, plan.Document{Text: []byte("{}"), Source: "visits"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := out.Rows.Close(); err != nil {
			t.Error(err)
		}
	})
	return out
}

// TestRowsInParts checks that draws are bitwise identical for in-memory and out-of-core rows, whatever the size of the
// last part.
func TestRowsInParts(t *testing.T) {
	path := filepath.Join(t.TempDir(), "visits.parquet")
	for _, x := range []struct {
		kernel chain.Kernel
		inner  chain.Kernel
		batch  int
		groups []int
	}{
		{chain.Surrogate, "", 0, []int{100}}, {chain.Surrogate, "", 0, []int{shards.Size, 1}}, {chain.Surrogate, "", 0, []int{9000, 9000, 20000}},
		{chain.HMCECS, chain.NUTS, 1, []int{100}}, {chain.HMCECS, chain.NUTS, 2, []int{9000, 9000, 20000}}, {chain.HMCECS, chain.HMC, 1, []int{shards.Size, 1}},
		{chain.NUTS, "", 0, []int{100}}, {chain.NUTS, "", 0, []int{9000, 9000, 20000}},
	} {
		groups := x.groups
		writeVisits(t, path, 1, groups...)
		columns, err := datafile.Read(path)
		if err != nil {
			t.Fatal(err)
		}
		whole, err := model.NewIn(model.F64, "buying", buying, shards.DataOf(columns))
		if err != nil {
			t.Fatal(err)
		}
		cfg := localtest.Config(5)
		cfg.Kernel, cfg.Reduce, cfg.Chains, cfg.Warmup, cfg.Draws = string(x.kernel), false, 2, 60, 40
		cfg.Inner, cfg.Batch = cmp.Or(string(x.inner), cfg.Inner), cmp.Or(x.batch, cfg.Batch)
		if x.kernel == chain.NUTS {
			cfg.ShareRows, cfg.Adapt = plan.Yes, plan.AdaptPooled
		}
		var drawn [2][2]string
		for i, m := range []modeldata.Model{{Model: whole}, inParts(t, buying, path)} {
			cfg.Dir = filepath.Join(t.TempDir(), "run")
			r, err := local.Run(context.Background(), cfg, m, nil)
			if err != nil {
				t.Fatal(err)
			}
			if err := r.Draws.Close(); err != nil {
				t.Fatal(err)
			}
			drawn[i] = digests(t, cfg.Dir)
		}
		if drawn[0] != drawn[1] {
			t.Errorf("%s, groups of %v rows: other draws than in memory", x.kernel, groups)
		}
	}
}

// TestPartsAlone checks that needing all rows at once, or bad data in a late part, gives an explanatory error.
func TestPartsAlone(t *testing.T) {
	path := filepath.Join(t.TempDir(), "visits.parquet")
	good := func(c *model.Context, d visits) { buying(c, d) }
	for _, c := range []struct {
		name, kernel string
		last         int64
		model        func(*model.Context, visits)
		want         string
	}{
		{"an observation", "surrogate", 2, good, "in row 20000 of the data: model buying: observation buys = 2"},
		{"a parameter a row for nuts", "nuts", 1, func(c *model.Context, d visits) {
			d.Price = c.Plate("visitor", d.Price.Dim(0)).Sample("e", dist.Normal(0, 1))
			buying(c, d)
		}, `site "e"`},
		{"a cumulative sum", "surrogate", 1, func(c *model.Context, d visits) {
			d.Price = d.Price.Cumsum(0)
			buying(c, d)
		}, "all rows at once"},
		{"places", "surrogate", 1, func(c *model.Context, d visits) {
			d.Price = d.Price.Add(tensor.Iota(tensor.I32, 0, d.Price.Dim(0)).Float())
			buying(c, d)
		}, "a separate constant for each row"},
		{"a parameter a row", "surrogate", 1, func(c *model.Context, d visits) {
			d.Price = c.Plate("visitor", d.Price.Dim(0)).Sample("e", dist.Normal(0, 1))
			buying(c, d)
		}, `site "e"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			writeVisits(t, path, c.last, 9000, 11000)
			cfg := localtest.Config(5)
			cfg.Kernel, cfg.Reduce = c.kernel, true
			if _, err := prepared.New(cfg, inParts(t, c.model, path)); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error %v, want %s", err, c.want)
			}
		})
	}
}

// TestCategoriesInParts checks that the probability of a row's category depends on that row alone.
func TestCategoriesInParts(t *testing.T) {
	path := filepath.Join(t.TempDir(), "visits.parquet")
	writeVisits(t, path, 1, 9000, 11000)
	cfg := localtest.Config(5)
	cfg.Kernel = string(chain.Surrogate)
	_, err := prepared.New(cfg, inParts(t, func(c *model.Context, d visits) {
		a, b := c.Sample("a", dist.Expand(dist.Normal(0, 1), 3)), c.Sample("b", dist.Expand(dist.Normal(0, 1), 3))
		logits := a.Add(d.Price.ExpandDims(1).Mul(b))
		c.Plate("visitor", d.Price.Dim(0)).Observe("buys", dist.CategoricalLogits(logits), d.Buys.Convert(tensor.I32))
	}, path))
	if err != nil {
		t.Error(err)
	}
}
