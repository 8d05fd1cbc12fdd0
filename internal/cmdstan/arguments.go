package cmdstan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// argument is a node in CmdStan's argument tree: a group, a value, or a choice among groups.
type argument struct {
	name         string
	kind         string // int, double, boolean or string for a value; choice; "" for a group
	defaultValue string
	value        string
	given        bool
	children     []*argument
}

const choice = "list element"

// tree lists CmdStan's arguments with their types and defaults, indented by two spaces per level. The type | marks a
// choice.
const tree = `
method | sample
  sample
    num_samples int 1000
    num_warmup int 1000
    save_warmup boolean false
    thin int 1
    adapt
      engaged boolean true
      gamma double 0.05
      delta double 0.8
      kappa double 0.75
      t0 double 10
      init_buffer int 75
      term_buffer int 50
      window int 25
      save_metric boolean false
    algorithm | hmc
      hmc
        engine | nuts
          nuts
            max_depth int 10
          static
            int_time double 6.28319
        metric | diag_e
          unit_e
          diag_e
          dense_e
        metric_file string
        stepsize double 1
        stepsize_jitter double 0
      fixed_param
    num_chains int 1
  optimize
    algorithm | lbfgs
      lbfgs
        TOLERANCES
        history_size int 5
      bfgs
        TOLERANCES
      newton
    jacobian boolean false
    iter int 2000
    save_iterations boolean false
  variational
    algorithm | meanfield
      meanfield
      fullrank
    iter int 10000
    grad_samples int 1
    elbo_samples int 100
    eta double 1
    adapt
      engaged boolean true
      iter int 50
    tol_rel_obj double 0.01
    eval_elbo int 100
    output_samples int 1000
  diagnose
    test | gradient
      gradient
        epsilon double 1e-06
        error double 1e-06
  generate_quantities
    fitted_params string
    num_chains int 1
  pathfinder
    TOLERANCES
    history_size int 5
    num_psis_draws int 1000
    num_paths int 4
    save_single_paths boolean false
    psis_resample boolean true
    calculate_lp boolean true
    max_lbfgs_iters int 1000
    num_draws int 1000
    num_elbo_draws int 25
  log_prob
    unconstrained_params string
    constrained_params string
    jacobian boolean true
  laplace
    mode string
    jacobian boolean true
    draws int 1000
    calculate_lp boolean true
id int 1
data
  file string
init string 2
random
  seed int -1
output
  file string output.csv
  diagnostic_file string
  refresh int 100
  sig_figs int 8
  profile_file string profile.csv
  save_cmdstan_config boolean false
num_threads int 1`

var tolerances = []string{"init_alpha double 0.001", "tol_obj double 1e-12", "tol_rel_obj double 10000", "tol_grad double 1e-08", "tol_rel_grad double 1e+07", "tol_param double 1e-08"}

// defaults returns the argument tree with default values.
func defaults() *argument {
	path := []*argument{{}}
	for line := range strings.SplitSeq(tree[1:], "\n") {
		level, lines := (len(line)-len(strings.TrimLeft(line, " ")))/2, []string{line}
		if strings.HasSuffix(line, "TOLERANCES") {
			lines = tolerances
		}
		for _, line := range lines {
			words := append(strings.Fields(line), "", "")
			a := &argument{name: words[0], kind: strings.Replace(words[1], "|", choice, 1), defaultValue: words[2], value: words[2]}
			path[level].children, path = append(path[level].children, a), append(path[:level+1], a)
		}
	}
	return path[0]
}

func (a *argument) child(name string) *argument {
	if i := slices.IndexFunc(a.children, func(b *argument) bool { return b.name == name }); i >= 0 {
		return a.children[i]
	}
	return nil
}

// parse parses a command line. Each word belongs to the innermost open group that has an argument of that name.
func parse(words []string) (*argument, error) {
	root := defaults()
	open := []*argument{root}
	for _, word := range words {
		if root.child("method").child(word) != nil {
			word = "method=" + word
		}
		name, value, _ := strings.Cut(word, "=")
		for len(open) > 0 && open[len(open)-1].child(name) == nil {
			open = open[:len(open)-1]
		}
		if len(open) == 0 {
			return nil, fmt.Errorf("%s is either mistyped or misplaced: help-all lists the arguments", word)
		}
		a := open[len(open)-1].child(name)
		if err := a.set(value); err != nil {
			return nil, err
		}
		switch a.kind {
		case "":
			open = append(open, a)
		case choice:
			open = append(open, a.child(value))
		}
	}
	if !root.child("method").given {
		return nil, fmt.Errorf("a method must be named: %s", root.child("method").choices())
	}
	return root, nil
}

// choices lists the names of an argument's children.
func (a *argument) choices() string {
	var names []string
	for _, b := range a.children {
		names = append(names, b.name)
	}
	return strings.Join(names, ", ")
}

// positive lists the numeric arguments that must be greater than 0.
var positive = []string{"thin", "num_chains", "max_depth", "stepsize", "int_time", "delta", "num_paths", "num_draws", "num_psis_draws", "epsilon", "history_size", "iter"}

func (a *argument) set(value string) error {
	want := ""
	switch a.kind {
	case "int", "double":
		x, err := strconv.ParseFloat(value, 64)
		_, whole := strconv.ParseInt(value, 10, 64)
		switch {
		case a.kind == "int" && whole != nil:
			want = "a whole number"
		case slices.Contains(positive, a.name) && !(x > 0):
			want = "a number above 0"
		case err != nil || !(x >= 0) && (x != -1 || !slices.Contains([]string{"seed", "num_threads", "sig_figs"}, a.name)):
			want = "a number that is not negative"
		}
	case "boolean":
		is, err := strconv.ParseBool(value)
		if err != nil {
			want = "true or false"
		} else {
			value = strconv.FormatBool(is)
		}
	case choice:
		if a.child(value) == nil {
			want = "one of " + a.choices()
		}
	}
	if want != "" {
		return fmt.Errorf("%s is not a valid value for %q: want %s", value, a.name, want)
	}
	a.value, a.given = value, true
	return nil
}

// at returns the argument at a path such as "method.adapt.delta", following the selected option of each choice. If
// there is no such argument, it returns an empty one.
func (a *argument) at(path string) *argument {
	for name := range strings.SplitSeq(path, ".") {
		if a.kind == choice {
			a = a.child(a.value)
		}
		if a = a.child(name); a == nil {
			return new(argument)
		}
	}
	return a
}

func (a *argument) float() float64 {
	x, _ := strconv.ParseFloat(a.value, 64) // validated by set
	return x
}

func (a *argument) int() int   { return int(a.float()) }
func (a *argument) bool() bool { return a.value == "true" }

// changed reports whether an argument differs from its default.
func (a *argument) changed() bool {
	usual, err := strconv.ParseFloat(a.defaultValue, 64)
	return a.value != a.defaultValue && (err != nil || a.float() != usual)
}

// lines formats the arguments in effect within a group, as CmdStan prints them.
func (a *argument) lines(indent string) (out []string) {
	for _, b := range a.children {
		line := indent + b.name
		if b.kind != "" {
			if line += " = " + b.value; !b.changed() {
				line += " (Default)"
			}
		}
		out = append(out, line)
		if b.kind != choice {
			out = append(out, b.lines(indent+"  ")...)
		} else if chosen := b.child(b.value); len(chosen.children) > 0 {
			out = append(append(out, indent+"  "+chosen.name), chosen.lines(indent+"    ")...)
		}
	}
	return out
}

// object returns the arguments in effect as JSON, for save_cmdstan_config.
func (a *argument) object() (out object) {
	for _, b := range a.children {
		var value any = b.value
		switch b.kind {
		case "":
			value = b.object()
		case choice:
			chosen := object{{"value", b.value}}
			if x := b.child(b.value); len(x.children) > 0 {
				chosen = append(chosen, member{x.name, x.object()})
			}
			value = chosen
		case "int", "double":
			value = b.float()
		case "boolean":
			value = b.bool()
		}
		out = append(out, member{b.name, value})
	}
	return out
}

// help describes an argument and its descendants, in the format from which cmdstanr reads defaults.
func (a *argument) help(indent string) string {
	out := indent + a.name + "\n\n"
	if a.kind != "" {
		out = fmt.Sprintf("%s%s=<%s>\n%[1]s  Defaults to %[4]s\n\n", indent, a.name, a.kind, a.defaultValue)
	}
	for _, b := range a.children {
		out += b.help(indent + "  ")
	}
	return out
}
