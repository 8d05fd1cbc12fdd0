package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/system/pythonenv"
	"github.com/drey-sampler/drey/internal/text/spelling"
)

func (c *command) xla() *cobra.Command {
	cmd := &cobra.Command{
		Use: "xla", Short: "Install XLA plugins, which run models on GPUs and TPUs", Args: c.unknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	var yes bool
	var from string
	platforms := slices.Clone(plugin.Platforms)
	slices.Reverse(platforms)
	install := &cobra.Command{
		Use: "install " + strings.Join(platforms, "|") + " [flags]", Short: "Download a platform's XLA plugin and verify its checksum", Args: arguments("PLATFORM"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains(platforms, args[0]) {
				return usage("xla install: unknown platform %q%s (platforms: %s)", args[0], spelling.DidYouMean(args[0], platforms), strings.Join(platforms, ", "))
			}
			return c.installPlugin(cmd.Context(), args[0], from, yes)
		},
	}
	install.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	install.Flags().StringVar(&from, "from", "", "`path` of a directory with the wheels, or of your own plugin (a shared library)")
	cmd.AddCommand(install)
	return cmd
}

// errDeclined reports that the user declined an installation.
var errDeclined = errors.New("nothing was installed")

// installPlugin is drey xla install.
func (c *command) installPlugin(ctx context.Context, platform, from string, yes bool) error {
	release, err := releaseOf(platform, from)
	if err != nil {
		return err
	}
	in, err := plugin.NewInstaller(from, func(line string) { _, _ = fmt.Fprintln(c.Err, line) })
	if err != nil {
		return err
	}
	if in.Installed(release) {
		_, err := fmt.Fprintf(c.Out, "the plugin for %s is installed already\n", platform)
		return err
	}
	if !yes {
		c.mentionFound(platform, in.Dir)
		c.describeInstall(release, from, in.Dir)
		if err := c.confirm("Install it?"); err != nil {
			return err
		}
	}
	path, err := in.Install(ctx, release)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.Out, "%s is installed; drey doctor checks whether it works here\n", path)
	return err
}

// mentionFound names the plugin that drey uses without an installation in dir, such as JAX's.
func (c *command) mentionFound(platform, dir string) {
	path, err := plugin.Find(platform)
	if err != nil || strings.HasPrefix(path, dir+string(filepath.Separator)) || os.Getenv(plugin.Variable) != "" {
		return
	}
	_, _ = fmt.Fprintf(c.Err, "drey run needs no installation here: it finds %s\n", path)
}

// releaseOf returns the pinned release, or only the platform for a user's own plugin.
func releaseOf(platform, from string) (plugin.Release, error) {
	if info, err := os.Stat(from); err == nil && !info.IsDir() {
		return plugin.Release{Platform: platform}, nil
	}
	return plugin.ReleaseOf(platform)
}

// describeInstall shows what would be installed, with its source and size.
func (c *command) describeInstall(r plugin.Release, from, dir string) {
	source := "the Python package index"
	if from != "" {
		source = from
	}
	var b strings.Builder
	fmt.Fprintf(&b, "XLA's plugin for %s, from %s, into %s:\n", r.Platform, source, dir)
	for _, w := range r.Wheels {
		fmt.Fprintf(&b, "  %-20s %-11s %6.1f MB  SHA-256 %s…\n", w.Project, w.Version, float64(w.Size)/1e6, w.SHA256[:16])
	}
	if len(r.Wheels) > 0 {
		fmt.Fprintf(&b, "  %.0f MB to fetch, about three times that on disk; %s\n", float64(r.Size())/1e6, r.Terms)
	}
	_, _ = io.WriteString(c.Err, b.String())
}

// confirm asks for confirmation. Without a terminal the error suggests --yes.
func (c *command) confirm(question string) error {
	if !terminal(os.Stdin) {
		return usage("xla install: cannot ask for confirmation without a terminal: --yes installs without asking")
	}
	return ask(os.Stdin, c.Err, question, errDeclined)
}

func terminal(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }

// ask returns nil if the answer is yes and declined otherwise.
func ask(in io.Reader, out io.Writer, question string, declined error) error {
	_, _ = fmt.Fprintf(out, "%s [y/N] ", question)
	answer, _ := bufio.NewReader(in).ReadString('\n') // a read error counts as no
	if a := strings.ToLower(strings.TrimSpace(answer)); a == "y" || a == "yes" {
		return nil
	}
	return declined
}

// needWorkerEngine is needEngine for a command that is a worker, or starts some. They don't look in Python environments.
func (c *command) needWorkerEngine(ctx context.Context, engine string) error {
	pythonenv.SetForWorkers(true)
	return c.needEngine(ctx, engine)
}

// needEngine offers to install an engine's missing plugin, if there is a terminal. Other problems are reported when the
// engine is opened.
func (c *command) needEngine(ctx context.Context, engine string) error {
	platform, ok := engines.XLAPlatform(engine)
	if !ok || xla.Built() != nil || !terminal(os.Stdin) {
		return nil
	}
	err := error(nil)
	if platform == "" {
		_, _, err = plugin.Best()
	} else {
		_, err = plugin.Find(platform)
	}
	var missing *plugin.MissingError
	if !errors.As(err, &missing) {
		return nil
	}
	passedOver := strings.TrimPrefix(err.Error(), missing.Error())
	_, _ = fmt.Fprintf(c.Err, "--engine %s needs a plugin that is not installed%s.\n", engine, passedOver)
	return c.installPlugin(ctx, missing.Platform, "", false)
}
