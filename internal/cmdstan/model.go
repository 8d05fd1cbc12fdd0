package cmdstan

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/model"
)

// run is an invocation of a model with a method.
type run struct {
	*invocation
	*loadedModel
	args  *argument
	began time.Time
}

var methods = map[string]func(*run) error{
	"sample": (*run).sample, "generate_quantities": (*run).generate, "log_prob": (*run).logProb, "diagnose": (*run).testGradient,
	"optimize": (*run).optimize, "laplace": (*run).laplace, "pathfinder": (*run).pathfinder, "variational": (*run).variational,
}

// unsupported lists the arguments that drey rejects, each with an explanation.
var unsupported = [][2]string{
	{"method.save_iterations", "drey keeps only the last iteration of an optimisation"},
	{"method.save_single_paths", "drey writes no single paths: psis_resample=0 keeps the draws of all, path after path"},
}

// ignoredArguments lists the arguments that tune algorithms which drey implements differently. They don't affect the posterior.
var ignoredArguments = []string{
	"adapt.gamma", "adapt.kappa", "adapt.t0", "adapt.init_buffer", "adapt.term_buffer", "adapt.window", "adapt.iter", "algorithm.stepsize_jitter",
	"algorithm.init_alpha", "algorithm.tol_obj", "algorithm.tol_rel_obj", "algorithm.tol_grad", "algorithm.tol_rel_grad", "algorithm.tol_param",
	"init_alpha", "tol_obj", "tol_rel_obj", "tol_grad", "tol_rel_grad", "tol_param", "history_size", "max_lbfgs_iters", "eta", "elbo_samples", "eval_elbo",
}

// hostCommand is the first argument of a model that runs as the host for other processes.
const hostCommand = "as-host"

// model is the main function of a model's executable.
func (c *invocation) model(words []string) error {
	if len(words) == 2 && words[0] == hostCommand {
		return c.host(words[1])
	}
	if len(words) > 0 && words[0] == "info" {
		c.printf("stan_version_major = %s\nstan_version_minor = %s\nstan_version_patch = %s\n", major, minor, patch)
		c.printf("STAN_THREADS=%t\nSTAN_MPI=false\nSTAN_OPENCL=false\nSTAN_NO_RANGE_CHECKS=false\n", c.Threads)
		return nil
	}
	if slices.Contains(words, "help-all") || slices.Contains(words, "help") {
		all := defaults()
		if method := all.child("method").child(strings.TrimPrefix(words[0], "method=")); method != nil {
			all.children = []*argument{method}
		}
		for _, a := range all.children {
			c.printf("%s", a.help(""))
		}
		return nil
	}
	args, err := parse(words)
	if err != nil {
		return err
	}
	r := &run{invocation: c, args: args, began: time.Now()}
	if taken, err := r.forwardToHost(words); taken {
		return err
	}
	err = r.prepare()
	if r.loadedModel != nil && c.shared == nil {
		defer r.close()
	}
	if err != nil {
		return err
	}
	return methods[args.at("method").value](r)
}

// prepare prints the configuration and loads the data.
func (r *run) prepare() (err error) {
	if seed := r.args.at("random.seed"); seed.int() < 0 {
		drawn, err := prepared.DrawSeed()
		if err != nil {
			return err
		}
		seed.value = strconv.FormatUint(*drawn/2, 10) // must fit in an R integer
	}
	if threads, ok := os.LookupEnv("STAN_NUM_THREADS"); ok && r.Threads && !r.args.at("num_threads").given {
		if err := r.args.at("num_threads").set(threads); err != nil {
			return fmt.Errorf("STAN_NUM_THREADS: %w", err)
		}
	}
	r.printf("%s\n\n", strings.Join(r.args.lines(""), "\n"))
	for _, m := range unsupported {
		if a := r.args.at(m[0]); a.changed() {
			return fmt.Errorf("%s is not there: %s", a.name, m[1])
		}
	}
	for _, path := range ignoredArguments {
		r.ignore("method." + path)
	}
	get := (*run).load
	if r.shared != nil {
		get = r.shared
	}
	if r.loadedModel, err = get(r); err != nil {
		return err
	}
	for _, line := range r.instance.Printed() {
		r.printf("%s\n", line)
	}
	if !r.args.at("output.save_cmdstan_config").bool() {
		return nil
	}
	about := object{{"stan_major_version", major}, {"stan_minor_version", minor}, {"stan_patch_version", patch}, {"model_name", r.Name}, {"start_datetime", r.startTime()}}
	first, _, _ := strings.Cut(r.args.at("output.file").value, ",")
	return os.WriteFile(withExtension(first, "_config.json"), append(about, r.args.object()...).text(), 0o644)
}

// ignore says that an argument has no effect, unless it has its default value.
func (r *run) ignore(path string) {
	if a := r.args.at(path); a.changed() {
		r.printf("drey has no use for %s=%s, and goes on without.\n", a.name, a.value)
	}
}

func (r *run) load() (*loadedModel, error) {
	return load(r.Name, r.Text, r.args.at("data.file").value, uint32(r.args.at("random.seed").int()))
}

func (r *run) startTime() string { return r.began.UTC().Format("2006-01-02 15:04:05 UTC") }

// withExtension replaces the extension of a path with ending.
func withExtension(path, ending string) string {
	return strings.TrimSuffix(path, filepath.Ext(path)) + ending
}

// readValues reads data or parameter values from a file. An empty path gives no values.
func readValues(path string) (model.Data, error) {
	if path == "" {
		return model.Data{}, nil
	}
	columns, err := datafile.Read(path)
	if err != nil {
		return nil, err
	}
	return shards.DataOf(columns), nil
}

// chain is one of the chains of an invocation.
type chain struct {
	index, count int // this is chain index of count, from 0
	id           int
	seed         uint64
}

// chains returns n chains. A chain's draws depend only on its ID and the seed.
func (r *run) chains(n int) []chain {
	out := make([]chain, n)
	for i := range out {
		id := r.args.at("id").int() + i
		out[i] = chain{i, n, id, uint64(id)<<32 ^ uint64(r.args.at("random.seed").int())}
	}
	return out
}

// file returns the chain's file for an argument, which is either a comma-separated list or one name to which chain IDs
// are appended. All chains may share one input file.
func (c chain) file(a *argument, input bool) string {
	if names := strings.Split(a.value, ","); len(names) == c.count || a.value == "" {
		return names[min(c.index, len(names)-1)]
	}
	own := withExtension(a.value, fmt.Sprintf("_%d%s", c.id, filepath.Ext(a.value)))
	if _, err := os.Stat(own); c.count == 1 || input && err != nil {
		return a.value
	}
	return own
}
