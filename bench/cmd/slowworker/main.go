// Command slowworker is drey worker for the benchmark suite "emulated". It emulates a slow model, and so more cores than the
// machine has: a slot waits until each gradient has taken the stated time.
//
//	slowworker 20ms --cluster URL --slots 16
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	_ "github.com/drey-sampler/drey" // the version's digest
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/daemon"
	"github.com/drey-sampler/drey/internal/provision/config"
)

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: slowworker TIME-PER-GRADIENT [flags of drey worker]")
		os.Exit(2)
	}
	gradientTime, err := time.ParseDuration(os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, "slowworker: the time per gradient:", err)
		os.Exit(2)
	}
	run := func(ctx context.Context, cfg config.Worker) error {
		cfg.GradientTime = gradientTime
		return daemon.RunWorker(ctx, cfg)
	}
	os.Exit(cli.Main(cli.Daemon("worker", cli.Daemons{Worker: run}), os.Args[2:]))
}
