package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// otherWords are non-default values for text and list settings.
var otherWords = map[string]string{
	"precision": "f32", "engine": "reference", "metric": "dense", "adapt": "per-chain", "init-strategy": "median", "save": "a", "exclude": "b",
	"subsample": "other=60", "proxy": "taylor1", "inner": "hmc", "share-rows": "yes", "halve-steps": "no", "block-sums": "no",
	"gibbs": "slice: b", "walkers": "24", "move": "stretch", "direction": "gaussian", "population": "20", "discrete-proposal": "modified", "reference": "wide",
}

// notInLockstep are the settings whose other values the lockstep kernel refuses.
var notInLockstep = []string{"chains", "warmup", "whole-warmup", "adapt", "step-size", "save-warmup"}

// kernelFlags returns the flags that select a kernel, with chains that are not left to the machine.
func kernelFlags(kernel string) []string {
	if chain.Kernel(kernel).Traits().Lockstep {
		return []string{"--kernel", kernel, "--chains", "16"}
	}
	return []string{"--kernel", kernel}
}

// another returns a flag value that differs from the setting's default.
func another(t *testing.T, d *settings.Definition) string {
	t.Helper()
	if word, ok := otherWords[d.Name]; ok {
		return word
	}
	s := settings.Default()
	standard := reflect.ValueOf(d.Field(&s)).Elem().Interface()
	for _, x := range []float64{0.25, 2, 3} {
		switch p := d.Field(&s).(type) {
		case *int:
			*p = max(2, int(x))
		case *float64:
			*p = x
		case *bool:
			*p = !standard.(bool)
		default:
			t.Fatalf("%s: say in otherWords what else it can be", d.Name)
		}
		if value := reflect.ValueOf(d.Field(&s)).Elem().Interface(); value != standard && d.Wrong(&s) == "" {
			return fmt.Sprint(value)
		}
	}
	t.Fatalf("%s: no value fits", d.Name)
	return ""
}

// flagged returns the configuration that the flags produce, and a model in its precision.
func flagged(t *testing.T, args ...string) (plan.Config, modeldata.Model) {
	t.Helper()
	r, f := &runFlags{command: "run"}, pflag.NewFlagSet("run", pflag.ContinueOnError)
	r.addModel(f, &Program{Config: plan.DefaultConfig(), Precision: model.F64})
	if err := f.Parse(append([]string{"--seed", "7"}, args...)); err != nil {
		t.Fatal(err)
	}
	if err := r.resolve(); err != nil {
		t.Fatal(err)
	}
	m, err := ModelOf("pair", "", func(c *model.Context, _ struct{}) {
		a, b := c.Sample("a", dist.Normal(0, 1)), c.Sample("b", dist.Gamma(3, 2))
		c.Plate("row", 200).Observe("y", dist.Normal(a, b), make([]float64, 200)) // enough rows for sufficient statistics
		x := make([]float64, 300)
		for i := range x {
			x[i] = float64(i*i%301) / 300
		}
		other := c.Plate("other", 300, model.Subsample(40)) // rows that are not reduced
		other.Observe("z", dist.Logistic(a, b), other.Rows(tensor.Lift(x)))
	}, nil).New(r.inputs().precision, "pair", nil)
	if err != nil {
		t.Fatal(err)
	}
	return r.config, modeldata.Model{Model: m}
}

// travelled holds a run's configuration at each destination of its settings.
type travelled struct {
	local    chain.Config   // of chains on this machine
	again    chain.Config   // of the same after the run was read from run.json
	remote   chain.Config   // on a worker, which has read the manifest
	run      store.Run      // as read from run.json
	about    store.Run      // likewise, of the run on the cluster
	manifest map[string]any // what the worker got, without About
}

func travel(t *testing.T, cfg plan.Config, m modeldata.Model) travelled {
	t.Helper()
	ctx := context.Background()
	var out travelled
	planned := func(cfg plan.Config) *prepared.Sampler {
		p, err := prepared.New(cfg, m)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	p := planned(cfg)
	run, _, err := p.Describe()
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(run)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &out.run); err != nil {
		t.Fatal(err)
	}
	out.local, out.again = p.Chain, planned(plan.ConfigOf(&out.run)).Chain

	j, sent, err := dispatch.Manifest(cfg, m, dispatch.DefaultClusterOptions())
	if err != nil {
		t.Fatal(err)
	}
	var inputs memory.Objects
	if err := j.Put(ctx, &inputs, sent); err != nil {
		t.Fatal(err)
	}
	if text, err = transport.Encode(sent); err != nil {
		t.Fatal(err)
	}
	message, err := transport.Decode(text)
	if err != nil {
		t.Fatal(err)
	}
	got := message.(*transport.Manifest)
	worker, err := job.Get(ctx, &inputs, got)
	if err != nil {
		t.Fatal(err)
	}
	out.remote = worker.Config
	if err := json.Unmarshal(got.About, &out.about); err != nil {
		t.Fatal(err)
	}
	got.About = nil
	if text, err = json.Marshal(got); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &out.manifest); err != nil {
		t.Fatal(err)
	}
	return out
}

// own normalises a chain configuration: it clears the settings of other kernels, and replaces a target acceptance rate
// of 0 by the default.
func own(c chain.Config) chain.Config {
	s := settings.Settings{Kernel: string(c.Kernel), Kernels: c.Kernels}
	for _, d := range settings.All() {
		if !s.Has(&d) {
			reflect.ValueOf(d.Field(&s)).Elem().SetZero()
		}
	}
	c.Kernels, c.TargetAccept = s.Kernels, cmp.Or(c.TargetAccept, c.Kernel.DefaultTargetAccept())
	return c
}

// different returns the fields in which two chain configurations differ. It ignores Batch and the unexported fields,
// which the executor of the chains chooses.
func different(a, b chain.Config) (out []string) {
	a, b = own(a), own(b)
	for i := range reflect.TypeFor[chain.Config]().NumField() {
		field := reflect.TypeFor[chain.Config]().Field(i)
		if !field.IsExported() {
			continue
		}
		name := field.Name
		x, y := reflect.ValueOf(a).Field(i).Interface(), reflect.ValueOf(b).Field(i).Interface()
		if name == "Keep" {
			x, y = []bool{a.Keep("a"), a.Keep("b")}, []bool{b.Keep("a"), b.Keep("b")}
		}
		if name != "Batch" && !reflect.DeepEqual(x, y) {
			out = append(out, fmt.Sprintf("%s: %v and %v", name, x, y))
		}
	}
	return out
}

// TestSettingsArrive changes each setting in turn, by flag and by option. The change must reach run.json and the chains
// of resumed, cluster and local runs, and must alter what workers are sent.
func TestSettingsArrive(t *testing.T) {
	for _, kernel := range chain.Kernels() {
		cfg, m := flagged(t, kernelFlags(kernel)...)
		before := travel(t, cfg, m)
		for _, d := range settings.All() {
			if d.Name == "kernel" || !d.Offered(false) || !d.Belongs(kernel) || len(d.Of) == 0 && kernel != chain.Kernels()[0] {
				continue
			}
			if chain.Kernel(kernel).Traits().Lockstep && slices.Contains(notInLockstep, d.Name) {
				continue
			}
			if d.Name == "stream-rows" { // it acts before there is a model: see TestReportRepeatsStreaming
				continue
			}
			if d.Name == "gibbs" && kernel == string(chain.MixedHMC) { // whose blocks are of discrete sites
				continue
			}
			value, others, before := another(t, &d), kernelFlags(kernel), before
			if d.Name == "shorten-steps" { // already the default unless a target is given
				others = append(others, "--target-accept", "0.85")
				cfg, m := flagged(t, others...)
				before = travel(t, cfg, m)
			}
			cfg, m := flagged(t, append(others, "--"+d.Flag, value)...)
			x := travel(t, cfg, m)
			want := reflect.ValueOf(d.Field(&cfg.Settings)).Elem().Interface()
			option := settings.Default()
			if err := option.Set(d.Name, want); err != nil || !reflect.DeepEqual(reflect.ValueOf(d.Field(&option)).Elem().Interface(), want) {
				t.Errorf("drey.Setting(%q, %v): %+v, %v", d.Name, want, option, err)
			}
			for where, run := range map[string]*store.Run{"run.json": &x.run, "a cluster's run.json": &x.about} {
				if got := reflect.ValueOf(d.Field(&run.Settings)).Elem().Interface(); !reflect.DeepEqual(got, want) {
					t.Errorf("--%s %s: %s has %v", d.Flag, value, where, got)
				}
			}
			for where, chains := range map[string]chain.Config{"a run that goes on": x.again, "workers": x.remote} {
				if diff := different(x.local, chains); len(diff) > 0 {
					t.Errorf("--%s %s: chains of %s have another %s", d.Flag, value, where, strings.Join(diff, ", "))
				}
			}
			if reflect.DeepEqual(x.manifest, before.manifest) {
				t.Errorf("--%s %s: workers are told the same as without it", d.Flag, value)
			}
		}
	}
}

// TestSettingsOfCheckpoints checks that with every setting changed from its default, a run resumed from checkpoints has
// the draws of an uninterrupted one.
func TestSettingsOfCheckpoints(t *testing.T) {
	for _, kernel := range append(chain.Kernels(), "gibbs", "leapfrog-steps") {
		// Some settings exclude others, and so get a run of their own.
		without := []string{"gibbs", "leapfrog-steps"}
		switch kernel {
		case "gibbs": // blocks share no rows
			kernel, without[0] = "nuts", "share-rows"
		case "leapfrog-steps":
			kernel, without = "hmc", []string{"gibbs", "trajectory-length", "trajectory-jitter"}
		}
		args := kernelFlags(kernel)
		for _, d := range settings.All() {
			if slices.Contains(without, d.Name) || !d.Offered(false) || chain.Kernel(kernel).Lacks(d.Name) {
				continue
			}
			if chain.Kernel(kernel).Traits().Lockstep && slices.Contains(notInLockstep, d.Name) {
				continue
			}
			if d.Belongs(kernel) && !slices.Contains([]string{"kernel", "engine", "draws", "exclude", "stream-rows"}, d.Name) {
				args = append(args, "--"+d.Flag, another(t, &d))
			}
		}
		cfg, m := flagged(t, append(args, "--engine", "wasm")...)
		digest := func(draws, more int) (out [2]string) {
			t.Helper()
			cfg.Dir, cfg.Draws = filepath.Join(t.TempDir(), "run"), draws
			r, err := local.Run(context.Background(), cfg, m, nil)
			if err == nil && more > 0 {
				r.Draws.Close()
				r, err = local.Extend(context.Background(), cfg.Dir, more, m, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
			defer r.Draws.Close()
			s, err := store.Open(cfg.Dir)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			for i, phase := range []store.Phase{store.Warmup, store.Sampling} {
				if out[i], err = s.Digest(phase); err != nil {
					t.Fatal(err)
				}
			}
			return out
		}
		if whole, parts := digest(30, 0), digest(10, 20); whole != parts {
			t.Errorf("%s: the draws differ: %s and %s", kernel, whole, parts)
		}
	}
}
