// Command criticalpath makes a run on one core, and prints its critical path on many, by stage and by function.
//
//	criticalpath -workers 4 -cores 32 model.stan --data data.json --chains auto --seed 1
//
// The arguments after its own flags are those of drey run, for a formula or a Stan program.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"slices"

	_ "github.com/drey-sampler/drey" // the version's digest
	"github.com/drey-sampler/drey/bench/taskgraph"
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cli/languages"
	"github.com/drey-sampler/drey/internal/daemon"
)

var (
	workers   = flag.Int("workers", 1, "emulated workers")
	cores     = flag.Int("cores", 8, "cores of each")
	cluster   = flag.Bool("cluster", false, "submit the run to a real coordinator and worker in this process, instead of making a local one")
	functions = flag.Float64("functions", 0, "also list the calls that take this `percentage` of the gradients or of the seconds")
	asJSON    = flag.Bool("json", false, "print JSON")
	profile   = flag.String("cpuprofile", "", "write a CPU profile to this `file`")
)

// laptopCores is that of the submitter.
const laptopCores = 8

func main() {
	flag.Parse()
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "criticalpath:", err)
		os.Exit(1)
	}
}

func run() (err error) {
	if flag.NArg() == 0 || *workers < 1 || *cores < 1 {
		return errors.New("want at least one worker and one core, and then the arguments of drey run")
	}
	if *profile != "" {
		f, err := os.Create(*profile)
		if err != nil {
			return err
		}
		defer f.Close()
		if err := pprof.StartCPUProfile(f); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
	}
	graph, s, err := record(flag.Args())
	if err != nil {
		return err
	}
	if *asJSON {
		return json.NewEncoder(os.Stdout).Encode(newReport(graph, s))
	}
	newReport(graph, s).print()
	if *functions > 0 {
		printCalls(graph, *functions/100)
	}
	return nil
}

// record makes the run.
func record(args []string) (graph taskgraph.Task, s summary, err error) {
	dir, err := os.MkdirTemp("", "criticalpath")
	if err != nil {
		return nil, s, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400) // the collector would run on idle cores, and without the graph to scan
	program := cli.Drey(cli.Daemons{Coordinator: daemon.RunCoordinator, Worker: daemon.RunWorker}, nil)
	program.Languages = languages.All()
	args = slices.Concat([]string{"run", "--engine=wasm", "--json", "--quiet", "--out", filepath.Join(dir, "run")}, args)
	var out bytes.Buffer
	machine := taskgraph.Machine{Workers: *workers, Cores: *cores, Submitter: min(*cores, laptopCores), Cluster: *cluster}
	graph = taskgraph.Record(machine, func(measure func(func())) {
		sample := func(url string) (err error) {
			measure(func() {
				if status := program.Run(context.Background(), append(args, "--cluster="+url), cli.Streams{Out: &out, Err: os.Stderr}); status != 0 {
					err = fmt.Errorf("drey run ended with status %d", status)
				}
			})
			return err
		}
		if machine.Cluster {
			err = withCluster(program, filepath.Join(dir, "cluster"), machine.Workers*machine.Cores, sample)
		} else {
			err = sample("")
		}
	})
	if err != nil {
		return nil, s, err
	}
	err = json.Unmarshal(out.Bytes(), &s)
	// Nothing waits for the blocks that were begun while the stop rule was being checked.
	return slices.DeleteFunc(graph, func(step *taskgraph.Step) bool { return step.Stage == "sampling" && step.Round >= s.Draws }), s, err
}
