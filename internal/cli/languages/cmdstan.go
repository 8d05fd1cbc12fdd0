package languages

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cmdstan"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// Main is cli.Main for the process's whole argument list, unless the process was invoked as a tool or model of a
// directory that drey stan install created.
func Main(p *cli.Program, args []string) int {
	path, rest := cmdstan.Called(args)
	if path == "" {
		return cli.Main(p, args[1:])
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // the next signal has its usual effect
	return cmdstan.Main(ctx, path, rest, os.Stdout, os.Stderr, func(ctx context.Context, cluster, certs string, cfg plan.Config, m modeldata.Model, done func(float64)) error {
		return p.SampleOn(ctx, cli.Streams{Out: os.Stdout, Err: os.Stderr}, cluster, certs, cfg, m, done)
	})
}

// stanCommand is drey stan.
func stanCommand() *cobra.Command {
	var o cmdstan.Options
	install := &cobra.Command{
		Use: "install DIR [flags]", Short: "Create a directory that brms, cmdstanr and cmdstanpy use as CmdStan", Args: cli.Arguments("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, defaults, err := installed(args[0], o)
			if err == nil {
				_, err = fmt.Fprintf(cmd.OutOrStdout(), installedText, defaultsText[defaults], filepath.ToSlash(dir))
			}
			return err
		},
	}
	install.Flags().StringVar(&o.Cluster, "cluster", "", "sample on a cluster: its name or `URL`, nats://HOST:PORT")
	install.Flags().StringVar(&o.Certs, "certs", "", "`directory` with the credentials for that cluster")
	install.Flags().StringVar(&o.Defaults, "defaults", "", "how to sample: the `WORD` drey for the plan of drey run, or stan for NUTS with Stan's defaults "+
		"(default: drey; an existing directory keeps its choice)")
	cmd := &cobra.Command{Use: "stan", Short: "Use drey as the backend of brms, cmdstanr and cmdstanpy", Args: cli.Arguments(), RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
	cmd.AddCommand(install, evaluateCommand())
	return cmd
}

// evaluateCommand is drey stan evaluate, which the R package calls.
func evaluateCommand() *cobra.Command {
	var data string
	cmd := &cobra.Command{
		Use: "evaluate FILE [flags]", Short: "Answer requests for a Stan program's log density, transforms and functions",
		Args: cli.Arguments("FILE"), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := os.ReadFile(args[0])
			if err != nil {
				return cli.Usage("stan evaluate: %w", err)
			}
			return cmdstan.Evaluate(cmd.Context(), string(text), data, cmd.InOrStdin(), cmd.OutOrStdout())
		},
	}
	cmd.Flags().StringVar(&data, "data", "", "`file` with the program's data")
	return cmd
}

const installedText = `%s
In R:
  cmdstanr::set_cmdstan_path(%q)
  options(brms.backend = "cmdstanr")
In Python:
  cmdstanpy.set_cmdstan_path(%[2]q)
`

var defaultsText = map[string]string{
	cmdstan.DreyDefaults: "drey chooses the sampler for each model. For NUTS with Stan's defaults, install with --defaults stan.",
	cmdstan.StanDefaults: "Models are sampled by NUTS with Stan's defaults. For drey's faster samplers, install with --defaults drey.",
}

// installed creates the CmdStan directory, and returns its absolute path and whose defaults apply.
func installed(dir string, o cmdstan.Options) (_, defaults string, _ error) {
	if o.Defaults != "" && defaultsText[o.Defaults] == "" {
		return "", "", cli.Usage("stan install: --defaults %s: want %s or %s", o.Defaults, cmdstan.StanDefaults, cmdstan.DreyDefaults)
	}
	drey, err := os.Executable()
	if err == nil && o.Certs != "" {
		o.Certs, err = filepath.Abs(o.Certs)
	}
	if err == nil {
		dir, err = filepath.Abs(dir)
	}
	if err == nil {
		defaults, err = cmdstan.Install(dir, drey, o)
	}
	if err != nil {
		return "", "", cli.Usage("stan install: %w", err)
	}
	return dir, defaults, nil
}
