package windows

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/store"
)

// scenarios return what must be the same on all systems: mostly a digest of the draws.
var scenarios = []struct {
	name string
	run  func(*user) string
}{
	{"machine-code", machineCode},
	{"formula", formula},
	{"stan", stan},
	{"resume", resume},
	{"ctrl-c", ctrlC},
	{"cmdstan", cmdStan},
	{"cluster", cluster},
}

// machineCode checks that the back end is in use, since the draws are the same without it.
func machineCode(u *user) string {
	if native.Vectors() != nil && !native.Assembles() {
		u.Error("the CPU has AVX2, but programs do not become machine code")
	}
	return fmt.Sprint(native.Assembles())
}

// formula fits a multilevel logistic regression with enough rows for vectorised loops, and analyses it.
func formula(u *user) string {
	r := rand.New(rand.NewPCG(1, 2))
	var rows strings.Builder
	rows.WriteString("y,x,g\n")
	for range 600 {
		x, g := r.IntN(100), r.IntN(12)
		fmt.Fprintf(&rows, "%d,%d,g%d\n", (x+4*g+r.IntN(150))/150, x, g)
	}
	u.write("data.csv", rows.String())
	const model = "y ~ x + (1 | g)"
	u.drey("run --data data.csv --seed 2 --chains 1 --warmup 20 --draws 10 --out run", model)
	u.drey("run --data data.csv --seed 1 --chains 2 --draws 200 --out run --overwrite", model)
	u.expect(u.drey("summary", u.path("run")), "Intercept")
	u.expect(u.drey("loo run"), "elpd")
	u.drey("predict run --to predicted.csv")
	for range 2 { // the second time replaces the file
		u.drey("export run --to draws.csv")
	}
	u.drey("report run --to report.html")
	sum := fmt.Sprintf("%s %x", u.digest("run"), sha256.Sum256(append(read(u, u.path("draws.csv")), read(u, u.path("predicted.csv"))...)))
	u.drey("rm run --yes")
	if _, err := os.Stat(u.path("run")); err == nil {
		u.Error("drey rm has left the run")
	}
	return sum
}

const (
	schools = `data { int<lower=0> J; vector[J] y; vector<lower=0>[J] sigma; }
parameters { real mu; real<lower=0> tau; vector[J] z; }
transformed parameters { vector[J] theta = mu + tau * z; }
model {
  mu ~ normal(0, 5);
  tau ~ cauchy(0, 5); // half-Cauchy
  z ~ std_normal();
  y ~ normal(theta, sigma);
}
generated quantities { array[J] real y_rep = normal_rng(theta, sigma); }
`
	schoolsData = `{"J": 8, "y": [28, 8, -3, 7, -1, 1, 18, 12], "sigma": [15, 10, 16, 11, 9, 11, 10, 18]}` + "\n"
	runSchools  = "run schools.stan --data schools.json --seed 1"
)

func (u *user) writeSchools() {
	u.write("schools.stan", schools)
	u.write("schools.json", schoolsData)
}

func stan(u *user) string {
	u.writeSchools()
	u.expect(u.drey(runSchools+" --out run"), "theta")
	u.drey(runSchools + " --draws 600 --out extended")
	u.drey("extend extended --draws 400")
	u.drey(runSchools + " --kernel split --out split") // a transport map is fitted by Go code
	return u.sameDraws("run", "extended") + u.digest("split")
}

// longRun samples for a second or two.
const longRun = "run eight-schools --seed 1 --kernel nuts --chains 2 --thin 100 --draws 2000 --progress json --out "

// resume kills a run, and resumes it while a reader keeps opening its files.
func resume(u *user) string {
	u.drey(longRun + "whole")
	cmd := u.command(u.executable, strings.Fields(longRun+"killed")...)
	u.stopWhileSampling(cmd, func() error { return cmd.Process.Kill() })
	for ended := u.inBackground("resume", "killed"); ; {
		select {
		case err := <-ended:
			if err != nil {
				u.Fatal(err)
			}
			return u.sameDraws("killed", "whole")
		case <-time.After(2 * time.Millisecond):
		}
		if r, err := store.Open(u.path("killed")); err != nil {
			u.Errorf("reading a run in progress: %v", err)
		} else {
			r.Close()
		}
	}
}

// inBackground starts drey, and returns a channel for its error.
func (u *user) inBackground(args ...string) <-chan error {
	ended := make(chan error, 1)
	go func() {
		out, err := u.command(u.executable, args...).CombinedOutput()
		if err != nil {
			err = fmt.Errorf("drey %s: %w\n%s", args[0], err, out)
		}
		ended <- err
	}()
	return ended
}

func ctrlC(u *user) string {
	u.drey(longRun + "whole")
	status, messages := u.stopWhileSampling(u.inConsole(strings.Fields(longRun + "interrupted")...))
	if status != 130 {
		u.Errorf("exit status %d, want 130", status)
	}
	u.expect(messages, "drey resume interrupted")
	u.drey("resume interrupted")
	return u.sameDraws("interrupted", "whole")
}

// cmdStan calls the directory's tools as cmdstanr and cmdstanpy do.
func cmdStan(u *user) string {
	u.writeSchools()
	tool := func(name string, args ...string) string { return u.call(u.path(exe(name)), args...) }
	for range 2 { // the second time replaces the executables
		u.drey("stan install cmdstan")
		tool("cmdstan/bin/make", u.path(exe("schools")))
	}
	u.expect(tool("cmdstan/bin/stanc", "--info", "schools.stan"), `"tau"`)
	u.expect(tool("schools", "info"), "stan_version_major")
	tool("schools", "id=1", "random", "seed=1", "data", "file="+u.path("schools.json"), "output", "file="+u.path("output.csv"), "method=sample")
	u.expect(tool("cmdstan/bin/stansummary", "output.csv"), "theta[8]")
	u.expect(tool("cmdstan/bin/diagnose", "output.csv"), "Processing complete")
	sum, rows := sha256.New(), 0
	for line := range strings.Lines(string(read(u, u.path("output.csv")))) {
		if !strings.HasPrefix(line, "#") { // comments have paths and times
			sum.Write([]byte(line))
			rows++
		}
	}
	if rows != 1001 {
		u.Errorf("%d rows, want a header and 1000 draws", rows)
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// cluster samples on two workers, which outlive the command that starts them, and then on the one that is left.
func cluster(u *user) string {
	u.writeSchools()
	u.Cleanup(func() { _ = u.command(u.executable, "down", "--yes").Run() }) // after a failure
	u.drey("up local --workers 2")
	u.drey(runSchools + " --kernel nuts --out here")
	u.drey(runSchools + " --kernel nuts --cluster local --out two")
	u.drey("up local --workers 1")
	u.drey(runSchools + " --kernel nuts --cluster local --out one")
	u.drey("down --yes")
	if left, _ := os.ReadDir(u.path("home/clusters")); len(left) > 0 {
		u.Errorf("drey down has left %v", left)
	}
	u.sameDraws("one", "here")
	return u.sameDraws("two", "here")
}
