package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/drey-sampler/drey/internal/provision/image"
)

func main() {
	name := flag.String("name", "drey", "of the image")
	tag := flag.String("tag", "", "of the image (required)")
	machines := flag.String("machines", "amd64,arm64", "architectures of the nodes, separated by commas")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage, in the repository's root: go run ./deploy/image [flags] DIR\n"+
			"writes DIR, an OCI layout, and DIR.tar, for docker load, podman load or ctr images import")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() != 1 || *tag == "" {
		flag.Usage()
		os.Exit(2)
	}
	if err := write(flag.Arg(0), *name, *tag, strings.Split(*machines, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
}

// write compiles drey for each architecture, and writes one image with all of them.
func write(dir, name, tag string, architectures []string) error {
	var programs []image.Program
	for _, architecture := range architectures {
		p, err := image.Compile(context.Background(), ".", architecture)
		if err != nil {
			return err
		}
		programs = append(programs, p)
	}
	m, err := image.New(programs...)
	if err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(dir), m.WriteLayout(dir, name, tag), m.WriteArchive(dir+".tar", name, tag)); err != nil {
		return err
	}
	fmt.Printf("%s:%s %s\n", name, tag, m.Index.Digest)
	return nil
}
