// Command drey samples the models built into it, reads the runs of all programs, and begins new ones.
package main

import (
	"os"

	"github.com/drey-sampler/drey/internal/cli/languages"
)

func main() { os.Exit(languages.Main(program(), os.Args)) }
