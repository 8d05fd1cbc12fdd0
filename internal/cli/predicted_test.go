package cli_test

import (
	"bytes"
	"context"
	"encoding/csv"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type trees struct {
	Height  tensor.Value `drey:"height,log,standardise,optional"`
	Leaves  model.Groups `drey:"leaves,levels=none|few|many,optional"`
	Species model.Groups `drey:"species"`
}

// wood observes transformed heights and labelled categories, and has a latent state in each row.
func wood(c *model.Context, d trees) {
	rows := c.Plate("tree", d.Species.Dim(0))
	mean := c.SampleBy("mean", dist.Normal(0, 2), d.Species)
	rows.Deterministic("expected", mean)
	c.Plate("species", 2).Deterministic("unlike", []float64{1, 2}) // of as many groups as there are new rows
	rows.Observe("height", dist.Normal(mean, 0.1), d.Height)
	ill := rows.Sample("ill", dist.Bernoulli(0.25))
	rows.Observe("leaves", dist.Categorical(tensor.Select(ill.Gt(0).ExpandDims(-1), []float64{0.8, 0.2, 0}, []float64{0, 0.2, 0.8})), d.Leaves)
}

// TestPredictedTable: numbers are in the units of the data, and a category has a column for each value.
func TestPredictedTable(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("trees.csv", "species,height,leaves\nbeech,20,many\nbeech,20,many\noak,5,many\noak,5,none\noak,5,few\n")
	write("new.csv", "species,place\noak,\"Linz, Ost\"\nbeech,Wels\n")
	p := cli.Drey(cli.Daemons{}, []cli.Model{cli.ModelOf("wood", "", wood, nil)})
	call := func(args ...string) {
		t.Helper()
		var out bytes.Buffer
		if status := p.Run(context.Background(), args, cli.Streams{Out: &out, Err: &out}); status != cli.ExitDone {
			t.Fatalf("%s: %s", args, &out)
		}
	}
	call("run", "wood", "--data", "trees.csv", "--seed", "1", "--draws", "500", "--out", "run", "--quiet")
	call("predict", "run", "--data", "new.csv", "--to", "new-predicted.csv")
	call("predict", "run", "--to", "predicted.csv")
	spread := 0.1 * (math.Log(20) - math.Log(5)) * math.Sqrt(0.3) // 0.1 of a standard deviation of the logarithms
	for file, want := range map[string]map[string][]float64{
		"new-predicted.csv": {"height_mean": {5, 20}, "height_sd": {5 * spread * math.Sqrt(4./3), 20 * spread * math.Sqrt(3./2)},
			"leaves=none": {0.2, 0.2}, "leaves=few": {0.2, 0.2}, "leaves=many": {0.6, 0.6}},
		"predicted.csv": {"height": {20, 20, 5, 5, 5}, "height_mean": {20, 20, 5, 5, 5}, "ill=1": {0, 0, 0, 1, 0.25}, "ill=0": {1, 1, 1, 0, 0.75}},
	} {
		text, err := os.ReadFile(filepath.Clean(file))
		if err != nil {
			t.Fatal(err)
		}
		rows, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		for k, name := range rows[0] {
			for i, x := range want[name] {
				// 2,000 draws: five standard errors of a mean, a standard deviation, and a probability.
				if got, err := strconv.ParseFloat(rows[i+1][k], 64); err != nil || math.Abs(got-x) > 0.055 && math.Abs(got/x-1) > 0.08 {
					t.Errorf("%s: %s in row %d is %s, want %.3g", file, name, i+1, rows[i+1][k], x)
				}
			}
			delete(want, name)
		}
		for name := range want {
			t.Errorf("%s has no column %s:\n%s", file, name, text)
		}
		if header := strings.Join(rows[0], " "); !strings.Contains(header, " expected_mean expected_sd expected_q5 expected_q95") || strings.Contains(header, "unlike") {
			t.Errorf("%s has the columns %s, want those of what is computed for each row", file, header)
		}
		if file == "new-predicted.csv" && rows[1][1] != "Linz, Ost" {
			t.Errorf("place %q", rows[1][1])
		}
	}
}

type visits struct {
	X      tensor.Value `drey:"x,columns=price|age"`
	Bought tensor.Value `drey:"bought,optional"`
}

func sales(c *model.Context, d visits) {
	b := c.Plate("x", d.X.Dim(1)).Sample("b", dist.Normal(0, 1))
	c.Plate("visit", d.X.Dim(0)).Observe("buys", dist.BernoulliLogits(d.X.MatMul(b)), d.Bought)
}

// TestPredictionsHaveData checks that predictions for new rows, and those stored outside their run, are plotted against
// their data columns, including matrix columns.
func TestPredictionsHaveData(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"visits.csv": "price,age,bought\n1,2,0\n2,5,1\n4,3,1\n", "new.csv": "price,age\n10,20\n40,30\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := cli.Drey(cli.Daemons{}, []cli.Model{cli.ModelOf("sales", "", sales, nil)})
	for _, args := range [][]string{
		{"run", "sales", "--data", "visits.csv", "--seed", "1", "--warmup", "50", "--draws", "50", "--out", "run", "--quiet"},
		{"predict", "run", "--out", "apart"}, {"plot", "apart", "--x", "age"},
		{"predict", "run", "--data", "new.csv"}, {"plot", "run/predictions", "--x", "price"},
	} {
		var out bytes.Buffer
		if status := p.Run(context.Background(), args, cli.Streams{Out: &out, Err: &out}); status != cli.ExitDone {
			t.Errorf("%s: %s", args, &out)
		}
	}
}

type walks struct {
	Steps   tensor.Value `drey:"steps"`
	Minutes tensor.Value `drey:"minutes,standardise,optional"`
}

func walking(c *model.Context, d walks) {
	b := c.Sample("b", dist.Normal(0, 1))
	c.Plate("walk", d.Steps.Dim(0)).Observe("takes", dist.Normal(b.Mul(d.Steps), 0.1), d.Minutes)
}

// TestPredictManyRows checks that an out-of-core run writes predictions for new rows, in the units of its own data.
func TestPredictManyRows(t *testing.T) {
	t.Chdir(t.TempDir())
	var rows strings.Builder
	rows.WriteString("steps,minutes\n")
	for range 60_000 { // half of 50 and half of 70 minutes
		rows.WriteString("-1,50\n1,70\n")
	}
	for name, text := range map[string]string{"walks.csv": rows.String(), "new.csv": "steps\n2\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := cli.Drey(cli.Daemons{}, []cli.Model{cli.ModelOf("walking", "", walking, nil)})
	for _, c := range []struct {
		args   string
		status int
	}{
		{"run walking --data walks.csv --memory 1MB --no-reduce --kernel surrogate --seed 1 --warmup 100 --draws 200 --out run --quiet", cli.ExitDone},
		{"predict run --data new.csv --to new-predicted.csv", cli.ExitDone},
		{"sensitivity run", cli.ExitDone},
	} {
		var out bytes.Buffer
		if status := p.Run(context.Background(), strings.Fields(c.args), cli.Streams{Out: &out, Err: &out}); status != c.status {
			t.Fatalf("%s: %s", c.args, &out)
		}
	}
	text, err := os.ReadFile("new-predicted.csv")
	if err != nil {
		t.Fatal(err)
	}
	cells := strings.Split(strings.Split(string(text), "\n")[1], ",")
	if mean, err := strconv.ParseFloat(cells[1], 64); err != nil || math.Abs(mean-80) > 0.2 { // five standard errors of 800 draws with a deviation of 1
		t.Errorf("two steps take %s minutes, want 80: %s", cells[1], text)
	}
}

type growth struct {
	Weight tensor.Value `drey:"weight,columns=may|june,standardise,optional"`
}

// TestPredictedWideTable checks that a wide table, with a column per time, gets predictions for each in the units of
// the data.
func TestPredictedWideTable(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("rats.csv", []byte("rat,may,june\na,100,300\nb,110,340\nc,120,380\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p := cli.Drey(cli.Daemons{}, []cli.Model{cli.ModelOf("growth", "", func(c *model.Context, d growth) {
		mean := c.Plate("weight", 2).Plate("rat", 3, model.Dim(-2)).Sample("mean", dist.Normal(0, 10))
		c.Observe("seen", dist.Normal(mean, 0.01), d.Weight)
	}, nil)})
	for _, args := range [][]string{
		{"run", "growth", "--data", "rats.csv", "--seed", "1", "--draws", "200", "--out", "run", "--quiet"},
		{"predict", "run", "--to", "predicted.csv"},
	} {
		var out bytes.Buffer
		if status := p.Run(context.Background(), args, cli.Streams{Out: &out, Err: &out}); status != cli.ExitDone {
			t.Fatalf("%s: %s", args, &out)
		}
	}
	text, err := os.ReadFile("predicted.csv")
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil || len(rows) != 4 {
		t.Fatalf("%v: %s", err, text)
	}
	for name, want := range map[string][]float64{"seen[0]_mean": {100, 110, 120}, "seen[1]_mean": {300, 340, 380}} {
		at := slices.Index(rows[0], name)
		if at < 0 {
			t.Fatalf("no column %s: %s", name, rows[0])
		}
		for i, w := range want {
			if x, err := strconv.ParseFloat(rows[i+1][at], 64); err != nil || math.Abs(x-w) > 0.5 { // a fifth of a standard deviation of the errors, ±0.4
				t.Errorf("%s, row %d: %v, want %v", name, i, x, w)
			}
		}
	}
}

// TestPredictedRowsAlone checks that the table has only per-row sites, even if there are as many groups as rows.
func TestPredictedRowsAlone(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"trees.csv": "species,height\nbeech,20\noak,5\noak,6\n", "new.csv": "species\noak\nbeech\n"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := cli.Drey(cli.Daemons{}, []cli.Model{cli.ModelOf("kinds", "", func(c *model.Context, d struct {
		Species model.Groups `drey:"species"`
		Height  tensor.Value `drey:"height,optional"`
	}) {
		species := c.Plate("species", d.Species.Len())
		tall := species.Sample("tall", dist.Bernoulli(0.5))
		mean := species.Sample("mean", dist.Normal(tensor.Select(tall.Gt(0), 20.0, 5.0), 1))
		species.Observe("measured", dist.Normal(mean, 1), []float64{20, 5})
		c.Plate("tree", d.Species.Dim(0)).Observe("height", dist.Normal(mean.At(d.Species), 1), d.Height)
	}, nil)})
	for _, line := range []string{"run kinds --data trees.csv --seed 1 --draws 200 --out run --quiet", "predict run --data new.csv --to predicted.csv"} {
		var out bytes.Buffer
		if status := p.Run(context.Background(), strings.Fields(line), cli.Streams{Out: &out, Err: &out}); status != cli.ExitDone {
			t.Fatalf("%s: %s", line, &out)
		}
	}
	text, err := os.ReadFile("predicted.csv")
	if err != nil || !strings.HasPrefix(string(text), "species,height_mean,height_sd,height_q5,height_q95,height_median\noak,5") {
		t.Errorf("%v:\n%s", err, text)
	}
}
