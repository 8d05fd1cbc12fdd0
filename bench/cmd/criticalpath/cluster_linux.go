package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// withCluster calls f with the URL of a coordinator in this process. One worker has all slots, so that what each worker
// of a real cluster would do at the same time, such as compiling, is recorded once.
func withCluster(program *cli.Program, dir string, slots int, f func(url string) error) error {
	unused, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	address := unused.Addr().String()
	if err := unused.Close(); err != nil {
		return err
	}
	url := "nats://" + address
	for _, args := range [][]string{
		{"coordinator", "--dir", dir, "--listen", address, "--page=none"},
		{"worker", "--cluster", url, "--engine=wasm", fmt.Sprint("--slots=", slots)},
	} {
		stop, err := startDaemon(program, args)
		defer stop()
		if err != nil {
			return fmt.Errorf("the %s did not start: %w", args[0], err)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for listed := new(strings.Builder); listed.Len() == 0; {
		if err := concurrent.Sleep(ctx, 100*time.Millisecond); err != nil {
			return fmt.Errorf("the worker did not join: %w", err)
		}
		program.Run(ctx, []string{"workers", "--json", "--cluster", url}, cli.Streams{Out: listed, Err: os.Stderr})
	}
	return f(url)
}

// startDaemon waits for a daemon's first line of output. The caller calls stop, even after an error.
func startDaemon(program *cli.Program, args []string) (stop func(), err error) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	r, w := io.Pipe()
	running.Go(func() {
		defer w.Close()
		program.Run(ctx, append(args, "--log=error"), cli.Streams{Out: w, Err: os.Stderr})
	})
	_, err = bufio.NewReader(r).ReadString('\n')
	running.Go(func() { _, _ = io.Copy(io.Discard, r) }) // a pipe fails only by ending
	return func() {
		cancel()
		running.Wait()
	}, err
}
