package request

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/testbucket"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

var create = flag.Bool("create", false, "write the sample of a new format")

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sent returns a request as a planner receives it.
func sent(t *testing.T, r *Request) *Request {
	t.Helper()
	head, parts, err := r.Encode()
	check(t, err)
	out, err := Decode(head, parts)
	check(t, err)
	return out
}

func config() plan.Config {
	c := plan.DefaultConfig()
	c.Seed, c.Workers = new(uint64(7)), 4
	return c
}

func ofFormula(t *testing.T, text string) *Request {
	t.Helper()
	f, err := formula.Read(text)
	check(t, err)
	r := &Request{Name: f.Name(), Data: Data{Single: true, Survey: true}}
	r.SetModel(source.OfFormula(f, f.Name(), model.F64, plan.Document{Source: text}))
	r.SetConfig(config(), false)
	r.SetTerms(dispatch.DefaultClusterOptions())
	return r
}

// bind binds a request as a planner does.
func bind(t *testing.T, r *Request) (modeldata.Model, error) {
	t.Helper()
	r = sent(t, r)
	m, err := r.OpenModel(nil)
	if err != nil {
		return modeldata.Model{}, err
	}
	return r.Bind(t.Context(), m, source.Passes{})
}

const orders = "y,x,shop,note\n1,0.5,1.1,a\n0,,1.10,b\n2,1.5,1.10,c\n3,2.5,2,d\n1,1,1.1,e\n"

// ofOrders returns a request with uploaded data, and the model that its submitter has bound.
func ofOrders(t *testing.T, table string) (*Request, modeldata.Model) {
	t.Helper()
	r := ofFormula(t, "y ~ x + (1 | shop); family poisson")
	m, err := r.OpenModel(nil)
	check(t, err)
	data, err := source.ParseData("orders.csv", []byte(table))
	check(t, err)
	upload := NewUpload(data)
	bound, err := m.New(upload.Data)
	check(t, err)
	r.SetColumns(upload, m.Uses)
	r.Data.File = "orders.csv"
	return r, bound
}

// TestSample: the stored sample of each format gives the model that its submitter had. Its groups need the spelling of their
// numbers, and it has a missing value.
func TestSample(t *testing.T) {
	r, want := ofOrders(t, orders)
	dir := filepath.Join("testdata", "format1")
	if *create {
		writeSample(t, r, dir)
	}
	head, parts := readSample(t, dir)
	stored, err := Decode(head, parts)
	check(t, err)
	got, err := bind(t, stored)
	check(t, err)
	if !reflect.DeepEqual(got.DataColumns(), want.DataColumns()) || !slices.Equal(got.Notes, want.Notes) {
		t.Errorf("got %v with notes %q, want %v with %q", got.DataColumns(), got.Notes, want.DataColumns(), want.Notes)
	}
	for old, unknown := range map[string]string{
		`"format":1`: `"format":2`,
		`"seed":`:    `"sead":`,
		`"thin":`:    `"thinner":`,
	} {
		_, err := Decode(bytes.Replace(head, []byte(old), []byte(unknown), 1), parts)
		if err == nil || !strings.Contains(err.Error(), "can't read the request") {
			t.Errorf("with %s: %v", unknown, err)
		}
	}
}

// fill sets every exported field below v to something other than its zero.
func fill(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0))
	case reflect.String:
		v.SetString("x")
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(3).Convert(v.Type()))
	}
}

// TestNoFieldIsLost fails when a new setting or option is neither stored nor listed here.
func TestNoFieldIsLost(t *testing.T) {
	var run settings.Run
	var terms dispatch.ClusterOptions
	fill(reflect.ValueOf(&run).Elem())
	fill(reflect.ValueOf(&terms).Elem())
	r := &Request{Data: Data{Memory: run.Memory}}
	r.SetConfig(plan.Config{Run: run}, false)
	r.SetTerms(terms)
	r = sent(t, r)

	run.Dir, run.Overwrite, run.Expansion = "", false, settings.Document{} // of this machine, or of a resumed run
	if got, err := r.Config(); err != nil || !reflect.DeepEqual(got.Run, run) {
		t.Errorf("got %+v, %v\nwant %+v", got.Run, err, run)
	}
	terms.Detached, terms.Folder = false, "" // of the submitter
	if got := r.Terms(); !reflect.DeepEqual(got, terms) {
		t.Errorf("got %+v\nwant %+v", got, terms)
	}
}

func TestDifferentFilesInBucket(t *testing.T) {
	listed := func(listing string) *Request { return &Request{Data: Data{URL: "s3://team/orders", Listing: listing}} }
	for _, c := range []struct {
		before, now string
		want        int
	}{{"a", "a", 0}, {"a", "b", 1}, {"", "b", 0}, {"a", "", 0}} {
		if got := Differences(listed(c.before), listed(c.now)); len(got) != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}

func TestDifferences(t *testing.T) {
	withConfig := func(drawn bool, change func(*plan.Config)) func(*Request) {
		return func(r *Request) {
			c := config()
			change(&c)
			r.SetConfig(c, drawn)
		}
	}
	withTable := func(table string) func(*Request) {
		return func(r *Request) {
			other, _ := ofOrders(t, table)
			*r = *other
			r.Data.File = "copy.csv"
		}
	}
	for _, c := range []struct {
		change func(*Request)
		want   string
	}{
		{withConfig(true, func(c *plan.Config) { c.Seed, c.Workers = new(uint64(8)), 64 }), ""},
		{func(r *Request) {
			r.Data.ClusterMemory, r.Cluster.Slots, r.Cluster.Engine, r.Name = 1, 2, "wasm", "other"
		}, ""},
		{withTable(strings.Replace(orders, ",a\n", ",z\n", 1)), ""},
		{withTable(strings.Replace(orders, "0.5", "0.6", 1)), "--data: other values of x"},
		{withTable(strings.ReplaceAll(orders, "1.10", "1.1")), "--data: other values of shop"},
		{withConfig(false, func(c *plan.Config) { c.Seed = new(uint64(8)) }), "--seed: 7 before, 8 now"},
		{withConfig(false, func(c *plan.Config) { c.Draws, c.DrawsGiven = 2000, true }), "--draws: 1000 before, 2000 now"},
		{withConfig(false, func(c *plan.Config) { c.WarmupGiven = true }), "--warmup: not given before, 1000 now"},
		{withConfig(false, func(c *plan.Config) { c.AutoChains = true }), "--chains: 4 before, auto now"},
		{withConfig(false, func(c *plan.Config) { c.Reduce = false }), "--no-reduce: false before, true now"},
		{withConfig(false, func(c *plan.Config) { c.MaxTime = time.Minute }), "--max-time: not given before, 1m0s now"},
		{withConfig(false, func(c *plan.Config) { c.Init.Text = []byte("{}") }), "--init: not given before, given now"},
		{func(r *Request) { r.Data = Data{URL: "s3://team/orders"} }, "--data: orders.csv (uploaded) before, s3://team/orders now"},
		{func(r *Request) { r.Model.Text += "\nprior bambi" }, "the model: y ~ x + (1 | shop); family poisson has changed"},
	} {
		before, _ := ofOrders(t, orders)
		now, _ := ofOrders(t, orders)
		c.change(now)
		got := ""
		if err := errors.Join(Differences(sent(t, before), sent(t, now))...); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

// TestPlannerReadsNoOtherFile: a request that names one of the planner's files fails, and its error has nothing of the file.
func TestPlannerReadsNoOtherFile(t *testing.T) {
	private, shared := filepath.Join(t.TempDir(), "private.csv"), t.TempDir()
	check(t, os.WriteFile(private, []byte("secret,x\n1,2\n3,5\n"), 0o644))
	table := filepath.Join(shared, "rows.csv")
	check(t, os.WriteFile(table, []byte("y,x\n1,2\n3,5\n4,4\n"), 0o644))
	share := func(path string) *shards.Source {
		files, err := datafile.Options{}.LocalObjects(path)
		check(t, err)
		return &shards.Source{Objects: files, Folder: filepath.Dir(path)}
	}
	marked, err := shards.Share(share(table).Objects, shared)
	check(t, err)
	r := ofFormula(t, "y ~ x")
	r.Data.Path, r.Data.Shared = table, marked
	if _, err := bind(t, r); err != nil {
		t.Fatalf("with a file that was shared: %v", err)
	}
	for name, change := range map[string]func(*Request){
		"as a URL":             func(r *Request) { r.Data.URL = private },
		"without a marker":     func(r *Request) { r.Data.Path, r.Data.Shared = private, share(private) },
		"beside a shared file": func(r *Request) { r.Data.Path, r.Data.Shared = private, marked },
		"in a formula":         func(r *Request) { r.Model.Text = `y ~ (1 | gr(x, cov = "` + private + `"))` },
		"in a Stan program":    func(r *Request) { r.Model.Kind, r.Model.Text = source.Stan, "#include "+private+"\n" },
	} {
		r := ofFormula(t, "y ~ x")
		change(r)
		if _, err := bind(t, r); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestUploadedDates: a request has the text of declared dates, and only that.
func TestUploadedDates(t *testing.T) {
	want := []string{"2024-03-31 06:00:00", "2024-04-01"}
	day := model.Array{Shape: []int{2}, F64: []float64{19813.25, 19814}, Declared: &dataset.Declaration{Type: dates.Declared}}
	day.Spelled = func() ([]string, error) { return want, nil }
	r := new(Request)
	r.SetColumns(NewUpload(model.Data{"day": day}), func(string) bool { return true })
	data, err := r.Columns()
	check(t, err)
	if got := data["day"].(model.Array); !slices.Equal(got.Text, want) || got.F64 != nil || got.Spelled != nil {
		t.Errorf("the request has %+v", got)
	}
}

// TestPlannerTakesTheSubmittersFiles: a file that arrives after the submitter's survey is not fitted, and a run of uploaded
// columns records their files.
func TestPlannerTakesTheSubmittersFiles(t *testing.T) {
	rows := []byte("y,x\n1,2\n3,5\n4,4\n")
	bucket := testbucket.Bucket{"t/a.csv": rows, "t/b.csv": rows}
	objectstore.Register(bucket.Service(func(context.Context) error { return nil }))
	t.Cleanup(func() { objectstore.Register(nil) })
	r := ofFormula(t, "y ~ x")
	r.Data.URL = "s3://growing/t"
	submitted, err := bind(t, r)
	check(t, err)
	bucket["t/c.csv"] = rows
	uploaded, _ := ofOrders(t, orders)
	for _, r := range []*Request{r, uploaded} {
		r.Data.Files = r.AddPart(submitted.Origin().Text)
		planned, err := bind(t, r)
		check(t, err)
		if got := planned.Origin().Text; !bytes.Contains(got, []byte("b.csv")) || bytes.Contains(got, []byte("c.csv")) {
			t.Errorf("the run records %s", got)
		}
	}
}

// TestStreamingFollowsTheRequest: the choice to stream heeds the memory in the request, not this machine's. Once there is a
// run, its record holds, since an earlier release may have chosen by other rules.
func TestStreamingFollowsTheRequest(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "rows.csv")
	check(t, os.WriteFile(path, []byte("y,x\n"+strings.Repeat("1,2\n3,5\n4,4\n", 100)), 0o644))
	files, err := datafile.Options{}.LocalObjects(path)
	check(t, err)
	r := ofFormula(t, "y ~ x")
	r.Data.Path = path
	r.Data.Shared, err = shards.Share(files, folder)
	check(t, err)
	for free, streams := range map[int64]bool{1 << 30: false, 1 << 10: true} {
		r.Data.ClusterMemory = free
		m, err := bind(t, r)
		check(t, err)
		if (m.Rows != nil) != streams {
			t.Errorf("with %d bytes free: streamed %v", free, !streams)
		}
		reviewed := sent(t, r)
		reviewed.Run = &store.Run{}
		reviewed.Run.Settings.StreamRows = map[bool]string{true: settings.No, false: settings.Yes}[streams]
		opened, err := reviewed.OpenModel(nil)
		check(t, err)
		m, err = reviewed.Bind(t.Context(), opened, source.Passes{})
		check(t, err)
		if (m.Rows != nil) == streams {
			t.Errorf("with %d bytes free, the run's choice is ignored", free)
		}
	}
}

func TestGoModelIsReplayed(t *testing.T) {
	f := model.FunctionOf(func(c *model.Context, _ struct{}) { c.Sample("x", dist.HalfNormal(2)) })
	traces := tracer.Record(f)
	compile := func(f model.Function, o model.Options) (*model.Bundle, error) {
		m, err := f.New(model.F64, "half", nil)
		check(t, err)
		return model.Compile(m, o)
	}
	want, err := compile(f, model.Options{})
	check(t, err)
	_, err = compile(model.Elsewhere(f.Data(), traces), model.Options{})
	check(t, err)
	r := &Request{}
	r.SetModel(source.OfGo(f, "half", model.F64))
	check(t, r.SetTraces(traces))
	replay, err := sent(t, r).OpenModel(nil)
	check(t, err)
	got, err := compile(*replay.Definition.Function, model.Options{})
	if err != nil || got.Digest != want.Digest || replay.Traces.Missed() {
		t.Errorf("the replay gives another model; error %v", err)
	}
	if _, err := compile(*replay.Definition.Function, model.Options{NoJacobians: true}); !FailureOf(err).OfPlanner || !replay.Traces.Missed() {
		t.Errorf("a program that was not traced: %v", err)
	}
}

func TestFailureKeepsKindAndOptions(t *testing.T) {
	cause := &message.Error{Kind: message.MissingValues, Err: message.Errorf("%s has gaps: use --draws %d", "--x", 2000000), GoRemedy: ", or Impute"}
	want := &plan.InputError{Err: cause}
	got := ReadNotes(Notes{Failure: new(FailureOf(want))}.Encode()).Failure.Err(nil)
	text := func(err error) string {
		b, e := json.Marshal(message.Vocabulary(nil).Error(message.Failure, err))
		check(t, e)
		return string(b)
	}
	if text(got) != text(want) || !errors.As(got, new(*plan.InputError)) {
		t.Errorf("got %s\nwant %s", text(got), text(want))
	}
}
