// Command arm64 is drey with the models of package fixedruns, to compare machines with. It has no daemons, whose
// dependencies would take minutes to compile for another machine.
package main

import (
	"os"

	_ "github.com/drey-sampler/drey" // the version's digest
	eightschools "github.com/drey-sampler/drey/examples/eight-schools"
	"github.com/drey-sampler/drey/examples/radon"
	randomwalk "github.com/drey-sampler/drey/examples/random-walk"
	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cli/languages"
)

func main() {
	p := cli.Drey(cli.Daemons{}, []cli.Model{
		cli.ModelOf("eight-schools", "", eightschools.EightSchools, eightschools.Data),
		cli.ModelOf("radon", "", radon.Radon, radon.Data),
		cli.ModelOf("random-walk", "", randomwalk.RandomWalk, randomwalk.Data),
	})
	p.Languages = languages.All()
	os.Exit(cli.Main(p, os.Args[1:]))
}
