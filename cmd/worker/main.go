// Command worker runs a worker of a cluster: drey worker, with the same flags.
package main

import (
	"os"

	_ "github.com/drey-sampler/drey" // the version's digest
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/daemon"
	_ "github.com/drey-sampler/drey/internal/format/objectstore/cloud" // s3:// and gs://
)

func main() {
	os.Exit(cli.Main(cli.Daemon("worker", cli.Daemons{Worker: daemon.RunWorker}), os.Args[1:]))
}
