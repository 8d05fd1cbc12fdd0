package cli_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cli/languages"
	"github.com/drey-sampler/drey/internal/format/datafile"
)

// workspace runs commands in a fresh directory.
type workspace struct {
	*testing.T
	models []cli.Model
}

func newWorkspace(t *testing.T, models ...cli.Model) workspace {
	t.Chdir(t.TempDir())
	return workspace{T: t, models: models}
}

// call runs a command, checks its status and that its output has some phrases, and returns its standard output.
func (w workspace) call(status int, line string, phrases ...string) string {
	w.Helper()
	var out, notes bytes.Buffer
	p := cli.Drey(cli.Daemons{}, w.models)
	p.Languages = languages.All()
	if got := p.Run(w.Context(), strings.Fields(line), cli.Streams{Out: &out, Err: &notes}); got != status {
		w.Fatalf("%s: status %d, want %d: %s", line, got, status, &notes)
	}
	for _, phrase := range phrases {
		if !strings.Contains(strings.Join(strings.Fields(out.String()+notes.String()), " "), phrase) {
			w.Errorf("%s: want %q in\n%s%s", line, phrase, &out, &notes)
		}
	}
	return out.String()
}

func (w workspace) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w workspace) write(name, text string) { w.must(os.WriteFile(name, []byte(text), 0o600)) }

// numbers reads a column of a file, with NaN for missing values.
func (w workspace) numbers(file, name string) []float64 {
	w.Helper()
	columns, err := datafile.Read(file)
	w.must(err)
	c := columns.Get(name)
	if c == nil {
		w.Fatalf("%s has the columns %s, want %s", file, columns.Names(), name)
	} else if c.Partial != nil {
		c = c.Partial
	}
	x, err := c.Float64s()
	w.must(err)
	return x
}

// largeRows are two shards and one row.
const largeRows = 2<<14 + 1

// TestLargeRun follows a streamed run, and one in memory, through the commands after the fit.
func TestLargeRun(t *testing.T) {
	w := newWorkspace(t)
	random := rand.New(rand.NewPCG(1, 2))
	var rows, gaps strings.Builder
	for i := range largeRows {
		x := random.NormFloat64()
		fmt.Fprintf(&rows, "%.4f,%.4f,%c\n", math.Exp(x+float64(i%2)+random.NormFloat64()/10), x, 'a'+i%2)
		if i < 20_000 { // more than a block
			x = math.NaN()
		}
		fmt.Fprintf(&gaps, "%d,%.4f,%c\n", i, x, 'a'+i%2)
	}
	w.write("rows.csv", "y,x,g\n"+rows.String())
	w.write("gaps.csv", "id,x,g\n"+strings.ReplaceAll(gaps.String(), "NaN", ""))
	const short = " --data rows.csv --chains 1 --warmup 150 --draws 100 --seed 1 --quiet --out "
	// Three copies of the columns fit in 3 MB, but the run does not.
	w.call(cli.ExitDone, "run log(y)~x+g --kernel surrogate --no-reduce --memory 3MB"+short+"streamed")
	w.call(cli.ExitDone, "run log(y)~x+(1|g)"+short+"full")
	w.call(cli.ExitDone, "run log(y)~x"+short+"simple")

	w.checkSubsampledLOO()
	w.call(cli.ExitDone, "report streamed --to report.html")
	report, err := os.ReadFile("report.html")
	w.must(err)
	for _, want := range []string{"Observed and replicated values of", "random sample of 16384 of the 32769 rows"} {
		if !bytes.Contains(report, []byte(want)) {
			t.Errorf("the report lacks %q", want)
		}
	}
	w.call(cli.ExitDone, "predict streamed --to own.parquet", "predictions for 32769 rows")
	w.checkMedians("own.parquet")

	w.call(cli.ExitDone, "predict simple --to stored.csv", "100 posterior predictive draws")
	w.call(cli.ExitDone, "predict full --to blocks.parquet", "predictions for 32769 rows")

	// The likelihood of a subsample would use the subsample's own mean or size.
	const program = "data { int N; vector[N] x, y; } parameters { real b; } model { y ~ normal(b * (x - %s), 3); }"
	for centre, want := range map[string]string{"mean(x)": "all rows at once", "N / 1e4": "the number of rows"} {
		w.write("m.stan", fmt.Sprintf(program, centre))
		w.call(cli.ExitDone, "run m.stan --overwrite --kernel surrogate --memory 1MB"+short+"stan")
		w.call(cli.ExitDone, "loo stan", "all rows are needed", want)
	}
	w.write("m.stan", fmt.Sprintf(program, "1")+"generated quantities { real largest = max(b * x); }")
	w.call(cli.ExitDone, "run m.stan --overwrite --memory 2MB"+short+"stan")
	w.call(cli.ExitDone, "summary stan --json", `"largest"`)

	w.write("rows.csv", "y,x,g\n1"+rows.String())
	w.call(cli.ExitFailed, "loo streamed", "rows.csv was modified")
	w.call(cli.ExitFailed, "r2 streamed", "rows.csv was modified")
	w.must(os.Remove("rows.csv"))
	w.call(cli.ExitDone, "predict streamed --data gaps.csv --to gaps.parquet", "No prediction for 20000 of 32769 rows")
	w.checkMedians("gaps.parquet")
}

// checkMedians compares the predictions with the truth, within 7 standard errors of a median of 100 draws.
func (w workspace) checkMedians(file string) {
	x, medians := w.numbers(file, "x"), w.numbers(file, "y_median")
	if len(medians) != largeRows {
		w.Fatalf("%s has %d rows", file, len(medians))
	}
	for i, median := range medians {
		if want := x[i] + float64(i%2); math.IsNaN(want) != math.IsNaN(median) || math.Abs(math.Log(median)-want) > 7*0.0125 {
			w.Fatalf("%s, row %d: median %g, want %g", file, i, median, math.Exp(want))
		}
	}
}

func (w workspace) checkSubsampledLOO() {
	var exact, subsampled struct{ Models []map[string]any }
	w.must(json.Unmarshal([]byte(w.call(cli.ExitDone, "compare full simple --json")), &exact))
	w.must(json.Unmarshal([]byte(w.call(cli.ExitDone, "compare full simple --json --subsample 2000")), &subsampled))
	got := func(key string) float64 { return subsampled.Models[1][key].(float64) }
	for key, tolerance := range map[string]float64{
		"n_data_points": 0, "elpd_loo": 5 * got("subsampling_se"), "elpd_diff": 5 * got("subsampling_dse"),
		"se": got("se") / 100, "dse": got("dse") / 100,
	} {
		if want := exact.Models[1][key].(float64); !(math.Abs(got(key)-want) <= tolerance) {
			w.Errorf("%s is %g, want %g ± %g", key, got(key), want, tolerance)
		}
	}
	if got("subsampling_dse") > got("dse")/10 { // without the approximation it would be 4 times dse
		w.Errorf("subsampling_dse is %g, and dse %g", got("subsampling_dse"), got("dse"))
	}
	w.call(cli.ExitDone, "compare streamed simple", "sub_dse", "the same 4000 random rows", "streamed predicts best")
}
