package remedies

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cli/languages"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

var allRemedies = flag.Bool("all-remedies", false, "also run the cases of testdata/remedies.txtar that are marked slow")

// goModels are the models in Go that cases can name.
var goModels = []cli.Model{
	cli.ModelOf("go-normal", "", func(c *model.Context, _ struct{}) { c.Sample("x", dist.Normal(0, 1)) }, nil),
	cli.ModelOf("go-wall", "", func(c *model.Context, _ struct{}) {
		c.Factor("positive", tensor.Select(c.Sample("x", dist.Normal(0, 1)).Gt(0), 0.0, math.Inf(-1)))
	}, nil),
	cli.ModelOf("go-half-normal", "", func(c *model.Context, _ struct{}) { c.Sample("x", dist.HalfNormal(1)) }, nil),
	cli.ModelOf("go-subsampled", "", func(c *model.Context, _ struct{}) {
		mu, row := c.Sample("mu", dist.Normal(0, 1)), c.Plate("row", 4, model.Subsample(2))
		row.Observe("y", dist.Normal(mu, 1), row.Rows(tensor.In(mu, []float64{0.5, 1, 1.5, 2})))
	}, nil),
	// The likelihood has a second mode at -1, far out in the tail of the prior.
	cli.ModelOf("go-lost", "", func(c *model.Context, _ struct{}) {
		c.Factor("squared", c.Sample("x", dist.Normal(1, 0.05)).Square().Sub(1).Square().Mul(-1e4))
	}, nil),
}

// remedyCase is a case of testdata/remedies.txtar, whose header describes the steps.
type remedyCase struct {
	name  string
	slow  bool
	steps []string
}

func readRemedies(t *testing.T) ([]remedyCase, []txtar.File) {
	t.Helper()
	archive, err := txtar.ParseFile("testdata/remedies.txtar")
	if err != nil {
		t.Fatal(err)
	}
	var cases []remedyCase
	for line := range strings.Lines(string(archive.Comment)) {
		line = strings.TrimSpace(line)
		if name, ok := strings.CutPrefix(line, "== "); ok {
			name, slow := strings.CutSuffix(name, " (slow)")
			cases = append(cases, remedyCase{name: name, slow: slow})
		} else if line != "" && line[0] != '#' {
			cases[len(cases)-1].steps = append(cases[len(cases)-1].steps, line)
		}
	}
	return cases, archive.Files
}

// TestRemedies runs models that go wrong on the command line, does what the advice says, and checks that it helped.
func TestRemedies(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: samples dozens of models")
	}
	cases, files := readRemedies(t)
	for _, c := range cases {
		if c.slow && !*allRemedies {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, f := range files {
				if err := os.WriteFile(f.Name, f.Data, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			u := &user{t: t}
			for _, step := range c.steps {
				u.do(step)
			}
			if !u.checked {
				t.Error("the case doesn't check that the advice helped")
			}
		})
	}
}

// user does the steps of a case.
type user struct {
	t       *testing.T
	args    []string // of the last command
	runs    int
	result  result
	said    *regexp.Regexp // by the last step "says"
	advice  string         // the sentence that it matched
	checked bool
}

// result is what --json prints.
type result struct {
	Chains, Draws, Divergences int
	Advice                     []string
	Parameters                 map[string]struct {
		Mean float64
		MCSE float64 `json:"mcse_mean"`
		ESS  float64 `json:"ess_bulk"`
		RHat float64 `json:"r_hat"`
	}
}

var (
	word   = regexp.MustCompile(`'[^']*'|\S+`)
	quoted = regexp.MustCompile(`"([^"]*)"`)
	// goWords are names that mean nothing outside of a model in Go.
	goWords = regexp.MustCompile(`\b(model|tensor|dist)\.[A-Z]|HalfNormal|ZeroSumNormal|Truncated|\btag of\b|\bplate\b|\bGo\b`)
)

// words splits a line as a shell would. $1, $2, … stand for what the advice has in double quotes.
func (u *user) words(line string) []string {
	all := word.FindAllString(line, -1)
	for i := range all {
		all[i] = strings.Trim(all[i], "'")
		for k, q := range quoted.FindAllStringSubmatch(u.advice, -1) {
			all[i] = strings.ReplaceAll(all[i], "$"+strconv.Itoa(k+1), q[1])
		}
	}
	return all
}

func (u *user) do(step string) {
	verb, rest, _ := strings.Cut(step, " ")
	switch args := u.words(rest); verb {
	case "drey":
		u.drey(args)
	case "says", "often":
		u.said = regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(rest), "…", ".*"))
		if verb == "often" {
			u.repeatUntilSaid()
		}
		i := slices.IndexFunc(u.result.Advice, u.said.MatchString)
		if i < 0 {
			u.t.Fatalf("the advice %q does not say %q", u.result.Advice, rest)
		}
		u.advice, u.checked = u.result.Advice[i], false
	case "follow":
		u.drey(override(u.args, u.flags(args)))
	case "extend":
		u.drey(slices.Concat([]string{"extend", fmt.Sprint("run", u.runs)}, u.flags(args)))
	case "edit":
		u.edit(args[0], args[1], args[2])
	case "gone", "solved":
		u.check(verb == "solved")
	case "draws":
		u.checked = true
		if got := strconv.Itoa(u.result.Draws); got != args[0] {
			u.t.Errorf("each chain has %s draws, want %s", got, args[0])
		}
	case "mean":
		want, err := strconv.ParseFloat(args[1], 64)
		if p := u.result.Parameters[args[0]]; err != nil || !(math.Abs(p.Mean-want) <= 4*p.MCSE) {
			u.t.Errorf("the mean of %s is %v ± %v, want %s", args[0], p.Mean, p.MCSE, args[1])
		}
	default:
		u.t.Fatalf("unknown step %q", step)
	}
}

// repeatUntilSaid repeats the last command with further seeds, until it gives the advice. Advice that half of all runs
// give is missed once in 4,096 times.
func (u *user) repeatUntilSaid() {
	const runs = 12
	for seed := 2; seed <= runs && !slices.ContainsFunc(u.result.Advice, u.said.MatchString); seed++ {
		u.drey(override(u.args, []string{fmt.Sprint("--seed=", seed)}))
	}
}

// flags checks that the advice names some flags, and gives those without a value the one that it has for them.
func (u *user) flags(names []string) (args []string) {
	for _, arg := range names {
		name, _, hasValue := strings.Cut(arg, "=")
		found := regexp.MustCompile(name + `\b(?: ('[^']*'|[\w.=-]*\w))?`).FindStringSubmatch(u.advice)
		if found == nil {
			u.t.Fatalf("the advice %q does not name %s", u.advice, name)
		}
		if !hasValue {
			arg += "=" + strings.Trim(found[1], "'")
		}
		args = append(args, arg)
	}
	return args
}

// override appends arguments to a command, in place of its flags of the same names.
func override(command, more []string) []string {
	return append(slices.DeleteFunc(slices.Clone(command), func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return slices.ContainsFunc(more, func(other string) bool { return strings.HasPrefix(other, name+"=") })
	}), more...)
}

func (u *user) drey(args []string) {
	if args[0] != "extend" {
		u.args = args
	}
	args = append(slices.Clone(args), "--json", "--quiet")
	if args[0] != "extend" {
		u.runs++
		args = override([]string{args[0], "--seed=1", "--engine=wasm", fmt.Sprint("--out=run", u.runs)}, args[1:])
	}
	for i, arg := range args {
		var seed uint64
		if _, err := fmt.Sscanf(arg, "--seed=%d", &seed); err == nil {
			args[i] = fmt.Sprint("--seed=", testseed.Shift(seed))
		}
	}
	program := cli.Drey(cli.Daemons{}, goModels)
	program.Languages = languages.All()
	var out, notes bytes.Buffer
	status := program.Run(context.Background(), args, cli.Streams{Out: &out, Err: &notes})
	u.result = result{}
	if err := json.Unmarshal(out.Bytes(), &u.result); err != nil {
		u.t.Fatalf("drey %q ends with status %d: %s", args, status, &notes)
	}
	u.t.Logf("drey %q: %q", args, u.result.Advice)
	if name := goWords.FindString(strings.Join(u.result.Advice, "\n") + notes.String()); name != "" && !strings.HasPrefix(u.args[1], "go-") {
		u.t.Errorf("a model that is not in Go is told about %q: %q, %s", name, u.result.Advice, &notes)
	}
}

func (u *user) edit(file, old, replacement string) {
	text, err := os.ReadFile(file)
	if err != nil || !bytes.Contains(text, []byte(old)) {
		u.t.Fatalf("%s has no %q: %v", file, old, err)
	}
	if err := os.WriteFile(file, bytes.Replace(text, []byte(old), []byte(replacement), 1), 0o644); err != nil {
		u.t.Fatal(err)
	}
}

// check fails if the advice is still given, and with diagnostics also if one of them is beyond its usual threshold.
func (u *user) check(diagnostics bool) {
	u.checked = true
	r := &u.result
	if slices.ContainsFunc(r.Advice, u.said.MatchString) {
		u.t.Errorf("the advice was followed, and is given again: %q", r.Advice)
	}
	if !diagnostics {
		return
	}
	if r.Divergences > 0 || strings.Contains(strings.Join(r.Advice, " "), "tree depth") {
		u.t.Errorf("the advice was followed, and trajectories still fail: %q", r.Advice)
	}
	for name, p := range r.Parameters {
		if p.MCSE > 0 && (p.RHat > 1.01 || p.ESS < float64(100*r.Chains)) {
			u.t.Errorf("the advice was followed, and %s has R-hat %.3f, ESS %.0f", name, p.RHat, p.ESS)
		}
	}
}
