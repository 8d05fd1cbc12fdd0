// Command drey samples Bayesian models by MCMC, on one machine or on a cluster, and analyses the runs.
package main

import (
	"os"

	"github.com/drey-sampler/drey/internal/cli/languages"
	_ "github.com/drey-sampler/drey/internal/format/objectstore/cloud" // s3:// and gs://
	_ "github.com/drey-sampler/drey/internal/system/heap/early"
)

func main() { os.Exit(languages.Main(program(), os.Args)) }
