package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/monitor"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

// runsDir holds the local runs that were given no --out.
const runsDir = "runs"

func (c *command) ls() *cobra.Command {
	f := c.cluster()
	asJSON := false
	cmd := &cobra.Command{
		Use: "ls [DIR] [flags]", Short: "List the runs of a cluster, or the local ones in runs/ or DIR", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && f.url != "" {
				return usage("ls: %s is a local directory, and --cluster names a cluster: give one of them", args[0])
			}
			here := len(args) > 0 || f.address() == ""
			var runs []runLine
			var err error
			none := fmt.Sprintf("the cluster has no runs yet: %s submit starts one", c.Name)
			if here {
				dir := append(args, runsDir)[0]
				none = fmt.Sprintf("%s has no runs: %s run starts one; --cluster nats://HOST:PORT lists those of a cluster", dir, c.Name)
				if objectstore.IsURL(dir) {
					runs, err = archivedRuns(cmd.Context(), dir)
				} else {
					runs, err = localRuns(dir, len(args) > 0)
					checkOnce(cmd.Context(), runs, checkPatience)
				}
			} else {
				err = f.connect(cmd.Context(), func(conn *client.Client) error {
					list, err := conn.List(cmd.Context())
					if err == nil {
						runs = clusterRuns(list)
					}
					return err
				})
			}
			if err != nil {
				return err
			}
			if asJSON {
				for _, r := range runs {
					if err := jsonLine(c.Out, r); err != nil {
						return err
					}
				}
				return nil
			}
			if len(runs) == 0 {
				_, err := fmt.Fprintln(c.Out, none)
				return err
			}
			return listRuns(c.Out, runs, here, lineLength(c.Out))
		},
	}
	cmd.Flags().SortFlags = false
	f.add(cmd.Flags())
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object per line")
	return cmd
}

// runLine is a run as drey ls --json prints it.
type runLine struct {
	Run         string      `json:"run"` // its id, or the path of its directory
	Name        string      `json:"name"`
	State       string      `json:"state"`
	Chains      uint32      `json:"chains"`
	Committed   uint64      `json:"committed"`
	Target      uint64      `json:"target"`
	Submitted   string      `json:"submitted"`
	Model       string      `json:"model"`
	Progress    store.Float `json:"progress"` // completed fraction of the current phase; null if unknown
	Workers     uint32      `json:"workers"`
	Bytes       uint64      `json:"bytes"`
	By          string      `json:"submitted_by,omitempty"`
	Place       uint32      `json:"place,omitempty"`  // position in the queue for workers; 1 is next
	Notice      string      `json:"notice,omitempty"` // what a run is waiting for, or why its plan has failed
	RHat        store.Float `json:"r_hat"`            // the largest; null if unknown
	ESS         store.Float `json:"ess"`              // the smallest; likewise
	Convergence string      `json:"convergence"`      // see verdict.Verdict.Label

	Verdict progress.VerdictJSON `json:"verdict"`

	Phase       string  `json:"phase,omitempty"`        // see transport.RunStatus
	SecondsLeft float64 `json:"seconds_left,omitempty"` // until its stop rule is expected to hold

	kind         string // the kind of draws, if no sampler made them
	verdict      verdict.Verdict
	lacksVerdict bool // it is a local run that has ended without storing one
}

// setPhase sets the progress of a run of unknown length. secondsLeft is 0 or NaN if unknown.
func (r *runLine) setPhase(phase string, secondsLeft float64) {
	r.Phase = phase
	if phase != "" {
		r.Progress = store.Float(math.NaN())
	}
	if secondsLeft > 0 {
		r.SecondsLeft = secondsLeft
	}
}

func (r *runLine) setVerdict(v verdict.Verdict) {
	r.verdict, r.Verdict, r.Convergence = v, progress.NewVerdictJSON(v), v.Label()
	r.RHat, r.ESS = r.Verdict.RHat, r.Verdict.ESSBulk
}

// clusterRuns returns the lines of a cluster's runs. Earlier versions send no details.
func clusterRuns(list *transport.RunList) []runLine {
	var out []runLine
	for i, r := range list.Runs {
		line := runLine{
			Run: string(r.Run), Name: r.Name, State: r.State.String(), Chains: r.Chains, Committed: r.Committed, Target: r.Target,
			Submitted: time.Unix(0, r.Submitted).UTC().Format(time.RFC3339), Model: r.Name, Progress: store.Float(math.NaN()),
			Notice: list.Stall(r.Run),
		}
		if i < len(list.People) {
			line.By, line.Place = list.People[i].By, list.People[i].Place
		}
		if i < len(list.Details) {
			d := list.Details[i]
			line.Model, line.Progress, line.Workers, line.Bytes = d.Model, store.Float(d.Progress), d.Workers, d.Bytes
		}
		line.setVerdict(verdict.OfList(list, i))
		phase := list.Phase(r.Run)
		line.setPhase(phase.Text, phase.SecondsLeft)
		out = append(out, line)
	}
	return out
}

// localRuns returns the runs in dir, oldest first, or dir itself if it is a run. A missing directory is an error only
// if the user named it.
func localRuns(dir string, named bool) ([]runLine, error) {
	if store.Exists(dir) {
		return []runLine{localRun(dir)}, nil
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) && !named {
		return nil, nil
	}
	if err != nil {
		return nil, usage("ls: %w", err)
	}
	var out []runLine
	for _, e := range entries {
		if path := filepath.Join(dir, e.Name()); store.Exists(path) {
			out = append(out, localRun(path))
		}
	}
	slices.SortStableFunc(out, func(a, b runLine) int { return strings.Compare(a.Submitted, b.Submitted) })
	return out, nil
}

// stateDamaged is the state of an unreadable run. Other commands report the cause.
const stateDamaged = "damaged"

// localRun returns the line of a run directory.
func localRun(dir string) runLine {
	out := runLine{Run: filepath.ToSlash(dir), State: stateDamaged, Progress: store.Float(math.NaN())}
	out.setVerdict(verdict.Verdict{})
	if bytes, err := store.Size(dir); err == nil {
		out.Bytes = uint64(bytes)
	}
	at, err := sink.Look(dir)
	if at == nil {
		return out
	}
	run := at.Run
	out.Name, out.Model, out.Submitted, out.kind = run.Model, run.Model, run.Created, string(fitted.KindOf(run))
	out.Chains, out.Target = uint32(run.Settings.Chains), at.Target
	if err == nil {
		out.State, out.Committed, out.Progress = at.State.String(), at.Committed, store.Float(at.Progress)
		out.setPhase(at.Phase, at.SecondsLeft)
		if v, ok := verdict.Stored(run); ok && at.State.Ended() {
			out.setVerdict(v)
		} else {
			out.lacksVerdict = at.State.Ended()
		}
	}
	return out
}

// checkPatience is how long drey ls waits for the verdicts that local runs lack.
const checkPatience = 2 * time.Second

// checkOnce computes and stores the verdicts of local runs that have ended without one, such as those of earlier releases.
// No coordinator does that for them in the background.
func checkOnce(ctx context.Context, runs []runLine, patience time.Duration) {
	dirs := make([]string, len(runs))
	for i, r := range runs {
		if r.lacksVerdict {
			dirs[i] = filepath.FromSlash(r.Run)
		}
	}
	checker := monitor.NewChecker()
	defer checker.Close()
	for i, v := range checker.Lookup(ctx, dirs, patience) {
		if dirs[i] != "" {
			runs[i].setVerdict(v)
		}
	}
}

// status returns a run's state and, once there is something to judge, its verdict.
func (r *runLine) status() string {
	if r.kind != "" && r.State == transport.Complete.String() {
		return r.kind
	}
	if r.Committed == 0 && len(r.verdict.Reasons) == 0 {
		return r.stage()
	}
	return r.stage() + ", " + progress.VerdictState(r.verdict)
}

// problem returns the most serious reason of a run's verdict, or "".
func (r *runLine) problem() string {
	if len(r.verdict.Reasons) == 0 {
		return ""
	}
	return r.verdict.Reasons[0].Kind.Title()
}

// stage returns a run's state with its progress.
func (r *runLine) stage() string {
	if r.Place > 1 {
		return fmt.Sprintf("%s, after %d", r.State, r.Place-1)
	}
	if r.Phase != "" {
		return r.Phase
	}
	p := float64(r.Progress)
	if r.State == transport.Complete.String() || r.State == transport.Waiting.String() || math.IsNaN(p) {
		return r.State
	}
	if r.State == transport.Stopped.String() && p >= 1 { // a cluster lowers the target of a stopped run to what it has
		return r.State
	}
	text := fmt.Sprintf("%s %d %%", r.State, int(100*min(p, 1)))
	if r.SecondsLeft > 0 {
		text += ", " + age(time.Duration(math.Ceil(r.SecondsLeft))*time.Second) + " left"
	}
	return text
}

// listRuns writes one line per run, and then what the stalled ones are waiting for. Local runs have no column of workers.
func listRuns(w io.Writer, runs []runLine, here bool, most int) error {
	columns := []column{
		{name: "run"}, {name: "model", spare: 9}, {name: "by", spare: 6}, {name: "status"}, {name: "problem", spare: 1},
		{name: "r_hat", right: true, spare: 3}, {name: "ess", right: true, spare: 8},
		{name: "age", right: true, spare: 2}, {name: "chains", right: true, spare: 7}, {name: "workers", right: true, spare: 5}, {name: "disk", right: true, spare: 4},
	}
	const by, problem, workers = 2, 4, 9 // their columns
	for i := range runs {
		r := &runs[i]
		since := ""
		if at, err := time.Parse(time.RFC3339, r.Submitted); err == nil {
			since = age(time.Since(at))
		}
		for k, cell := range []string{
			r.Run, r.Model, r.By, r.status(), r.problem(), formatDiagnostic(r.RHat, 3), formatDiagnostic(r.ESS, 0),
			since, strconv.Itoa(int(r.Chains)), strconv.Itoa(int(r.Workers)), phrase.Bytes(r.Bytes),
		} {
			columns[k].cells = append(columns[k].cells, cell)
		}
	}
	if here {
		columns = slices.Delete(columns, workers, workers+1)
	}
	if !slices.ContainsFunc(runs, func(r runLine) bool { return r.problem() != "" }) {
		columns = slices.Delete(columns, problem, problem+1)
	}
	if !slices.ContainsFunc(runs, func(r runLine) bool { return r.By != runs[0].By }) { // all have the same submitter
		columns = slices.Delete(columns, by, by+1)
	}
	return errors.Join(printTable(w, columns, most), listStalls(w, runs))
}

// listStalls writes each notice once, after the runs that have it.
func listStalls(w io.Writer, runs []runLine) error {
	var notices []string
	waiting := map[string][]string{}
	for _, r := range runs {
		if r.Notice == "" {
			continue
		}
		if waiting[r.Notice] == nil {
			notices = append(notices, r.Notice)
		}
		waiting[r.Notice] = append(waiting[r.Notice], r.Run)
	}
	for _, notice := range notices {
		if _, err := fmt.Fprintf(w, "%s: %s\n", phrase.Some(waiting[notice], 3), notice); err != nil {
			return err
		}
	}
	return nil
}

// formatDiagnostic formats a number with fixed decimals, or a dash if it is unknown.
func formatDiagnostic(x store.Float, decimals int) string {
	if math.IsNaN(float64(x)) {
		return "-"
	}
	return strconv.FormatFloat(float64(x), 'f', decimals, 64)
}
