package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/provision"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/version/build"
)

// Daemons are the entry points of package daemon. They are injected so that programs without these commands need not
// link them.
type Daemons struct {
	Coordinator func(context.Context, config.Coordinator) error
	Worker      func(context.Context, config.Worker) error
	Page        func(config.OwnPage) (config.Pages, error) // the dashboard of local runs
	Images      provision.Publisher                        // builds drey's container image
}

// Daemon returns the program that is one of drey's daemons: "coordinator" or "worker".
func Daemon(name string, d Daemons) *Program {
	p := &Program{Name: name, Daemons: d, daemon: (*command).coordinator}
	if name == "worker" {
		p.daemon = (*command).worker
	}
	return p
}

// daemonFlags are the flags that both daemons share.
type daemonFlags struct {
	cluster  clusterFlags
	observe  string
	profiles bool
	level    string
	format   string
}

func (d *daemonFlags) add(f *pflag.FlagSet) {
	d.level = "info"
	d.cluster.addCerts(f)
	f.StringVar(&d.observe, "observe", "", "serve metrics and health at `HOST:PORT`: /metrics, /healthz, /readyz (default: off)")
	f.BoolVar(&d.profiles, "pprof", false, "also serve profiles at that address, under /debug/pprof/")
	f.Var(&choiceFlag{&d.level, []string{"debug", "info", "warn", "error"}}, "log", "minimum log level")
	f.Var(&choiceFlag{&d.format, []string{"text", "json"}}, "log-format", "format of log lines (default: $"+logFormatVariable+" or text)")
}

// logFormatVariable is the default of --log-format.
const logFormatVariable = "DREY_LOG_FORMAT"

// logHandler returns the handler that the flags select.
func (c *command) logHandler(d *daemonFlags) (slog.Handler, error) {
	options := &slog.HandlerOptions{Level: logLevels[d.level]}
	switch format := cmp.Or(d.format, os.Getenv(logFormatVariable), "text"); format {
	case "text":
		return slog.NewTextHandler(c.Err, options), nil
	case "json":
		c.jsonLog = slog.New(slog.NewJSONHandler(c.Err, options))
		return c.jsonLog.Handler(), nil
	default:
		return nil, usage("%s=%s: want text or json", logFormatVariable, format)
	}
}

// logEarlyErrors makes a daemon's errors JSON, if its command line asks for that, even before its flags are parsed.
func (c *command) logEarlyErrors(root *cobra.Command, args []string) {
	format := os.Getenv(logFormatVariable)
	for i, arg := range args {
		if value, ok := strings.CutPrefix(arg, "--log-format="); ok {
			format = value
		} else if i > 0 && args[i-1] == "--log-format" {
			format = arg
		}
	}
	if cmd, _, err := root.Find(args); format == "json" && err == nil && cmd.Flags().Lookup("log-format") != nil {
		c.jsonLog = slog.New(slog.NewJSONHandler(c.Err, nil))
	}
}

// logLevels are the values of --log.
var logLevels = map[string]slog.Level{"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}

// daemonConfig converts the flags. A daemon prints its URL on standard output once it is ready.
func (c *command) daemonConfig(d *daemonFlags) (config.Common, error) {
	handler, err := c.logHandler(d)
	if err != nil {
		return config.Common{}, err
	}
	out := config.Common{
		Observe: d.observe, Profiles: d.profiles, Version: build.Drey(),
		Log:   slog.New(handler),
		Ready: func(url string) { _, _ = fmt.Fprintln(c.Out, url) },
	}
	if c.jsonLog != nil { // a container's log has both streams
		out.Ready = func(url string) { slog.New(slog.NewJSONHandler(c.Out, nil)).Info("address", "url", url) }
	}
	if d.profiles && d.observe == "" {
		return out, usage("--pprof: profiles are served with metrics: add --observe HOST:PORT")
	}
	out.Credentials, err = d.cluster.target().Credentials(os.Getenv(certsVariable))
	return out, err
}

func (c *command) coordinator() *cobra.Command {
	cfg, flags, peers := config.Coordinator{}, &daemonFlags{}, ""
	cmd := &cobra.Command{
		Use: "coordinator --dir DIR [flags]", Short: "Run a cluster coordinator, with an embedded NATS server", Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := config.ParsePeers(peers)
			if err != nil {
				return asUsage(err)
			}
			cfg.Peers = list
			if cfg.Page == "none" {
				cfg.Page = ""
			}
			if cfg.Common, err = c.daemonConfig(flags); err != nil {
				return err
			}
			if cfg.NATS != "" && cmd.Flags().Changed("listen") {
				return usage("--listen applies to the embedded server, which --nats replaces: leave one of them out")
			}
			cfg.Archive = cmp.Or(cfg.Archive, os.Getenv(archiveVariable))
			if err := cfg.Validate(); err != nil {
				return asUsage(err)
			}
			return c.gracefully(func() error { return c.Daemons.Coordinator(cmd.Context(), cfg) })
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&cfg.Dir, "dir", "", "state `directory`: the coordinator's log, messages and draws")
	f.StringVar(&cfg.Listen, "listen", config.DefaultListen, "`HOST:PORT` that workers and clients connect to")
	f.StringVar(&cfg.NATS, "nats", "", "`URL` of an external NATS server with JetStream, instead of the embedded one")
	f.StringVar(&cfg.ID, "id", "coordinator", "this coordinator's ID in --peers")
	f.StringVar(&peers, "peers", "", fmt.Sprintf("all coordinators including this one, as comma-separated `ID=HOST[:PORT]`; "+
		"PORT (default: %d) and the next port carry traffic between coordinators only", config.DefaultPeerPort))
	f.DurationVar(&cfg.LeaderTimeout, "leader-timeout", config.DefaultLeaderTimeout, "`time` without a heartbeat from the leader after which a new one is elected")
	f.StringVar(&cfg.Scale, "scale", "", "in a Kubernetes pod: autoscale the worker Deployments that have these `labels`")
	f.StringVar(&cfg.Slurm, "slurm", "", "`folder` of the cluster of drey up slurm whose workers to resubmit")
	_ = f.MarkHidden("slurm")
	f.StringVar(&cfg.Page, "page", config.DefaultPage, "`HOST:PORT` of the dashboard; none turns it off")
	f.StringVar(&cfg.PageURL, "page-url", "", "public `URL` of the dashboard, if it is behind a proxy")
	f.Var(daysFlag{&cfg.Keep}, "keep", "retention `time` of finished runs, such as 30d; "+
		"runs that were never downloaded stay twice as long (default: until drey rm)")
	f.StringVar(&cfg.Archive, "archive", "", "copy each finished run to this `URL`, s3://BUCKET/PATH or gs://BUCKET/PATH (default: $"+archiveVariable+")")
	f.StringVar(&cfg.Limits, "limits", "", "`file` of per-user core limits: lines like \"16 ann\", "+
		"\"32 bob carol\" for both together, \"8 *\" for each other user")
	flags.add(f)
	return cmd
}

// archiveVariable is the default of --archive, for coordinators that drey up or a chart starts.
const archiveVariable = "DREY_ARCHIVE"

// daysFlag is a duration flag that also accepts days, as in 30d.
type daysFlag struct{ time *time.Duration }

func (d daysFlag) String() string {
	if d.time == nil || *d.time == 0 {
		return ""
	}
	return d.time.String()
}

func (daysFlag) Type() string { return "time" }

func (d daysFlag) Set(text string) (err error) {
	if n, ok := strings.CutSuffix(text, "d"); ok {
		var whole uint64
		whole, err = strconv.ParseUint(n, 10, 16)
		*d.time = time.Duration(whole) * 24 * time.Hour
	} else {
		*d.time, err = time.ParseDuration(text)
	}
	if err != nil || *d.time <= 0 {
		return errors.New("invalid duration")
	}
	return nil
}

// requirePositive rejects an explicit 0 for a flag whose zero value means automatic.
func requirePositive(f *pflag.FlagSet, name string, n int) error {
	if f.Changed(name) && n == 0 {
		return usage("--%s 0: want at least 1", name)
	}
	return nil
}

func (c *command) worker() *cobra.Command {
	cfg, flags := config.Worker{Engine: engines.Auto, Node: os.Getenv(config.NodeVariable)}, &daemonFlags{}
	cmd := &cobra.Command{
		Use: "worker --cluster URL [flags]", Short: "Run a cluster worker", Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if cfg.Common, err = c.daemonConfig(flags); err != nil {
				return err
			}
			if cmd.Flags().Changed("cluster") && cmd.Flags().Changed("nats") {
				return usage("--nats is an older name of --cluster: leave it out")
			}
			if cfg.NATS == "" {
				cfg.NATS = os.Getenv(clusterVariable)
			}
			if err := errors.Join(requirePositive(cmd.Flags(), "slots", cfg.Slots), requirePositive(cmd.Flags(), "batch", cfg.Batch), gpuMemoryRange(cmd.Flags(), cfg.GPUMemory), asUsage(cfg.Validate())); err != nil {
				return err
			}
			if err := c.needWorkerEngine(cmd.Context(), cfg.Engine); err != nil {
				return err
			}
			err = c.gracefully(func() error { return c.Daemons.Worker(remote.WithExamples(cmd.Context(), c.example), cfg) })
			if errors.Is(err, context.Canceled) && cmd.Context().Err() != nil {
				return nil
			}
			return err
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&cfg.NATS, "cluster", "", "cluster `URL`, nats://HOST:PORT, or a comma-separated list (default: $"+clusterVariable+")")
	f.StringVar(&cfg.NATS, "nats", "", "an older name of --cluster")
	_ = f.MarkHidden("nats")
	f.Var(&choiceFlag{&cfg.Engine, engines.Names()}, "engine", "compute backend")
	f.IntVar(&cfg.Batch, "batch", 0, "largest pack to accept, in chains, if device memory is short (default: any)")
	addGPUMemory(f, &cfg.GPUMemory)
	f.Var(byteSize{&cfg.Memory}, "memory", "maximum `size` of out-of-core data held in memory; "+
		"the rest is read from disk in each pass (default: 100MB)")
	f.Var(byteSize{&cfg.MaxMemory}, "max-memory", "`size` of the memory that the worker may use; "+
		"it refuses packs that do not fit (default: the limit of its container, or the machine's memory)")
	f.IntVar(&cfg.Slots, "slots", 0, "packs of chains to run at once (default: one per core; on XLA, one per device)")
	f.DurationVar(&cfg.Idle, "idle", 0, "exit after this much `time` without work or a connection, such as 15m (default: never)")
	flags.add(f)
	return cmd
}
