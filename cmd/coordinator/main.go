// Command coordinator runs a coordinator of a cluster: drey coordinator, with the same flags.
package main

import (
	"os"

	_ "github.com/drey-sampler/drey" // the version's digest
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/daemon"
	_ "github.com/drey-sampler/drey/internal/format/objectstore/cloud" // s3:// and gs://
)

func main() {
	os.Exit(cli.Main(cli.Daemon("coordinator", cli.Daemons{Coordinator: daemon.RunCoordinator}), os.Args[1:]))
}
