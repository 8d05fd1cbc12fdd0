package stan

import (
	"encoding/json"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestDataOfCmdStanR checks that a program gets the same data from an .rds file as from cmdstanr's write_stan_json.
// testdata/write-stan-json.R wrote the cases.
func TestDataOfCmdStanR(t *testing.T) { compareWithCmdStanR(t, "testdata/write-stan-json.json", 20) }

// TestDataOfInstalledCmdStanR is TestDataOfCmdStanR with more cases, for which it runs R.
func TestDataOfInstalledCmdStanR(t *testing.T) {
	rscript := os.Getenv("DREY_RSCRIPT")
	if rscript == "" {
		require.Skip(t, "r", "DREY_RSCRIPT names no Rscript with cmdstanr and haven; make test-r sets it")
	}
	path := filepath.Join(t.TempDir(), "cases.json")
	if out, err := exec.CommandContext(t.Context(), rscript, "testdata/write-stan-json.R", path, "300").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	compareWithCmdStanR(t, path, 300)
}

func compareWithCmdStanR(t *testing.T, path string, n int) {
	var all struct {
		Cases []struct {
			Program, JSON string
			RDS           []byte
		}
	}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil || len(all.Cases) != n {
		t.Fatalf("%d cases: %v", len(all.Cases), err)
	}
	// write_stan_json keeps 15 significant digits.
	near := func(x, y float64) bool { return x == y || math.Abs(x-y) < 1e-14*math.Abs(y) }
	for i, c := range all.Cases {
		p, err := Read(c.Program+" parameters { real a; } model { a ~ std_normal(); }", nil)
		if err != nil {
			t.Fatal(err)
		}
		want, err := p.with(parsedData(t, "d.json", []byte(c.JSON)))
		if err != nil {
			t.Fatalf("seed %d: %v", i+1, err)
		}
		m, err := p.Function().New(model.F64, "m", parsedData(t, "d.rds", c.RDS))
		if err != nil {
			t.Errorf("seed %d: %v", i+1, err)
			continue
		}
		kept := model.Data{} // as a run stores them
		for _, column := range m.Columns {
			kept[column.Name] = column
		}
		for name, n := range m.Statics {
			kept[name] = n
		}
		for source, data := range map[string]model.Data{"file": parsedData(t, "d.rds", c.RDS), "run": kept} {
			got, err := p.with(data)
			if err != nil {
				t.Fatalf("seed %d, from the %s: %v", i+1, source, err)
			}
			for name, v := range want.known {
				if !slices.EqualFunc(got.known[name].Numbers, v.Numbers, near) {
					t.Errorf("seed %d: %s is %v from the %s, and %v from cmdstanr", i+1, name, got.known[name].Numbers, source, v.Numbers)
				}
			}
		}
	}
}

func parsedData(t *testing.T, name string, content []byte) model.Data {
	t.Helper()
	columns, err := datafile.Parse(name, content)
	if err != nil {
		t.Fatal(err)
	}
	return shards.DataOf(columns)
}

// TestFactorsInNewData checks that the levels of new rows keep the codes of the run, whatever their own order.
func TestFactorsInNewData(t *testing.T) {
	factor := func(rows, levels string) model.Data {
		return parsedData(t, "d.json", []byte(`{"g": [`+rows+`], "_categories": {"g": {"names": [`+levels+`]}}}`))
	}
	for _, declaration := range []string{"array[N] int g;", "vector[N] g;"} {
		p, err := Read("data { int N; "+declaration+" }", nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			fitted model.Data
			want   []float64
			note   string
		}{
			{factor(`"30", "20"`, `"30", "10", "20"`), []float64{2, 3}, `its codes, as from R: 1 for "30", 2 for "10", 3 for "20"`},
			{model.Data{"g": dataset.Array{Shape: []int{2}, I64: []int64{30, 20}}}, []float64{10, 20}, ""},
		} {
			b, err := p.with(c.fitted)
			if err != nil || !strings.Contains(strings.Join(b.notes, "\n"), c.note) {
				t.Fatalf("%s: %v, notes %q", declaration, err, b.notes)
			}
			all, err := b.completeData(factor(`"10", "20"`, `"10", "20"`))
			if err == nil {
				b, err = p.with(all)
			}
			if err != nil || !slices.Equal(b.known["g"].Numbers, c.want) {
				t.Errorf("%s: %v, %v; want %v", declaration, b.known["g"], err, c.want)
			}
		}
	}
}
