package cli

import (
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

	"github.com/drey-sampler/drey/internal/daemon/config"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/version/build"
)

// Daemons run a cluster's processes, as package daemon does. Programs that have no such commands do without what those need.
type Daemons struct {
	Coordinator func(context.Context, config.Coordinator) error
	Worker      func(context.Context, config.Worker) error
	Page        func(config.OwnPage) (config.Pages, error) // of this machine's runs
}

// Daemon returns the program that is one of drey's daemons: "coordinator" or "worker".
func Daemon(name string, d Daemons) *Program {
	p := &Program{Name: name, Daemons: d, daemon: (*command).coordinator}
	if name == "worker" {
		p.daemon = (*command).worker
	}
	return p
}

// daemonFlags are those of both daemons.
type daemonFlags struct {
	cluster  clusterFlags
	observe  string
	profiles bool
	level    string
}

func (d *daemonFlags) add(f *pflag.FlagSet) {
	d.level = "info"
	d.cluster.addCerts(f)
	f.StringVar(&d.observe, "observe", "", "serve metrics and health at `HOST:PORT`: /metrics, /healthz, /readyz (default: nowhere)")
	f.BoolVar(&d.profiles, "pprof", false, "serve profiles there too, under /debug/pprof/")
	f.Var(&choice{&d.level, []string{"debug", "info", "warn", "error"}}, "log", "least level of what is logged")
}

// levels are the words of --log.
var levels = map[string]slog.Level{"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}

// common returns what the flags say; a coordinator or worker that is ready says so on the standard output.
func (c *command) common(d *daemonFlags) (config.Common, error) {
	out := config.Common{
		Observe: d.observe, Profiles: d.profiles, Version: build.Drey(),
		Log:   slog.New(slog.NewTextHandler(c.Err, &slog.HandlerOptions{Level: levels[d.level]})),
		Ready: func(url string) { _, _ = fmt.Fprintln(c.Out, url) },
	}
	if d.profiles && d.observe == "" {
		return out, usage("--pprof: profiles are served with metrics: add --observe HOST:PORT")
	}
	var err error
	out.Credentials, err = d.cluster.credentials(os.Getenv(certsVariable))
	return out, err
}

func (c *command) coordinator() *cobra.Command {
	cfg, flags, peers := config.Coordinator{}, &daemonFlags{}, ""
	cmd := &cobra.Command{
		Use: "coordinator --dir DIR [flags]", Short: "Run a coordinator of a cluster, with a NATS server in it", Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := config.ParsePeers(peers)
			if err != nil {
				return asUsage(err)
			}
			cfg.Peers = list
			if cfg.Page == "none" {
				cfg.Page = ""
			}
			if cfg.Common, err = c.common(flags); err != nil {
				return err
			}
			if cfg.NATS != "" && cmd.Flags().Changed("listen") {
				return usage("--listen: there is no server of its own to listen where --nats names another: leave one of them out")
			}
			if err := cfg.Validate(); err != nil {
				return asUsage(err)
			}
			return c.whole(func() error { return c.Daemons.Coordinator(cmd.Context(), cfg) })
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&cfg.Dir, "dir", "", "`directory` of all that the coordinator keeps: decisions, messages, draws")
	f.StringVar(&cfg.Listen, "listen", config.DefaultListen, "`HOST:PORT` where workers and commands connect")
	f.StringVar(&cfg.NATS, "nats", "", "`URL` of a NATS server with JetStream to use in the place of its own")
	f.StringVar(&cfg.ID, "id", "coordinator", "of this coordinator among --peers")
	f.StringVar(&peers, "peers", "", fmt.Sprintf("all coordinators, this one among them, as `ID=HOST[:PORT]` with commas between; PORT (default: %d) and the next one are for them alone", config.DefaultPeerPort))
	f.DurationVar(&cfg.LeaderTimeout, "leader-timeout", config.DefaultLeaderTimeout, "`time` for which the coordinator that leads may be silent until the others elect another")
	f.StringVar(&cfg.Scale, "scale", "", "in a pod of Kubernetes: have as many workers as there is work for, in Deployments with these `labels`")
	f.StringVar(&cfg.Page, "page", config.DefaultPage, "`HOST:PORT` of the page that shows runs; none for no page")
	f.StringVar(&cfg.PageURL, "page-url", "", "`URL` by which people reach the page, where a proxy stands before it")
	f.Var(days{&cfg.Keep}, "keep", "`time`, like 30d, after which runs that have ended are removed; those that nobody has fetched stay twice as long (default: until drey rm)")
	f.StringVar(&cfg.Limits, "limits", "", "`file` of how many cores people may use at once: lines like \"16 ann\", \"32 bob carol\" for both together, \"8 *\" for each of the others")
	flags.add(f)
	return cmd
}

// days is a time that may be given in days.
type days struct{ time *time.Duration }

func (d days) String() string {
	if d.time == nil || *d.time == 0 {
		return ""
	}
	return d.time.String()
}

func (days) Type() string { return "time" }

func (d days) Set(text string) (err error) {
	if n, ok := strings.CutSuffix(text, "d"); ok {
		var whole uint64
		whole, err = strconv.ParseUint(n, 10, 16)
		*d.time = time.Duration(whole) * 24 * time.Hour
	} else {
		*d.time, err = time.ParseDuration(text)
	}
	if err != nil || *d.time <= 0 {
		return errors.New("no time")
	}
	return nil
}

// positive refuses a 0 that was asked for, where one stands for what a worker finds by itself.
func positive(f *pflag.FlagSet, name string, n int) error {
	if f.Changed(name) && n == 0 {
		return usage("--%s 0: want at least 1", name)
	}
	return nil
}

func (c *command) worker() *cobra.Command {
	cfg, flags := config.Worker{Engine: engines.Auto}, &daemonFlags{}
	cmd := &cobra.Command{
		Use: "worker --cluster URL [flags]", Short: "Run a worker of a cluster", Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if cfg.Common, err = c.common(flags); err != nil {
				return err
			}
			if cmd.Flags().Changed("cluster") && cmd.Flags().Changed("nats") {
				return usage("--nats is an older name of --cluster: leave it out")
			}
			if cfg.NATS == "" {
				cfg.NATS = os.Getenv(clusterVariable)
			}
			if err := errors.Join(positive(cmd.Flags(), "slots", cfg.Slots), positive(cmd.Flags(), "batch", cfg.Batch), gpuMemoryRange(cmd.Flags(), cfg.GPUMemory), asUsage(cfg.Validate())); err != nil {
				return err
			}
			if err := c.needEngine(cmd.Context(), cfg.Engine); err != nil {
				return err
			}
			err = c.whole(func() error { return c.Daemons.Worker(cmd.Context(), cfg) })
			if errors.Is(err, context.Canceled) && cmd.Context().Err() != nil {
				return nil
			}
			return err
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&cfg.NATS, "cluster", "", "`URL` of the cluster: nats://HOST:PORT, or several with commas between (default: $"+clusterVariable+")")
	f.StringVar(&cfg.NATS, "nats", "", "an older name of --cluster")
	_ = f.MarkHidden("nats")
	f.Var(&choice{&cfg.Engine, engines.Names()}, "engine", "what runs the models")
	f.IntVar(&cfg.Batch, "batch", 0, "chains of the largest pack to take, where the device's memory has no room for more (default: any)")
	addGPUMemory(f, &cfg.GPUMemory)
	f.Var(byteSize{&cfg.Memory}, "memory", "`size` of the memory that rows of data may take which don't fit there (default: what is free); others are read again in each pass")
	f.IntVar(&cfg.Slots, "slots", 0, "packs of chains to run at once (default: a core each, 1 on xla)")
	f.DurationVar(&cfg.Idle, "idle", 0, "`time` without anything to do after which the worker ends, such as 15m (default: never)")
	flags.add(f)
	return cmd
}
