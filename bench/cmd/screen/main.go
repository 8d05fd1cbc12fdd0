// Command screen counts how often the screen of derived values misses a failure. It samples each posterior of posteriordb that
// has derived values, with the defaults and with settings that fail on purpose, and compares the screened summary of each run
// with the full one.
//
//	go run ./bench/cmd/screen -drey bin/drey PATH/TO/posteriordb
//
// It exits with status 1 if they differ.
package main

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	_ "github.com/drey-sampler/drey" // for the digest of the build
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

// variants are the flags of the runs of each posterior.
var variants = []string{
	"",
	"--kernel nuts --warmup 150 --draws 300",
	"--kernel nuts --chains 16 --warmup 100 --draws 60",
}

// derives matches a Stan program that may have derived values.
var derives = regexp.MustCompile(`transformed\s+parameters|generated\s+quantities`)

// errUnfinished is the outcome of a run that failed or took too long.
var errUnfinished = errors.New("the run did not finish")

type study struct {
	drey, database, scratch string
	limit, seed             int
	tallies                 []tally // by variant
}

func main() {
	s := study{tallies: make([]tally, len(variants))}
	flag.StringVar(&s.drey, "drey", "bin/drey", "the executable that samples")
	flag.IntVar(&s.limit, "limit", 5, "CPU `seconds` after which a run is left out")
	flag.IntVar(&s.seed, "seed", 1, "the seed of all runs")
	if flag.Parse(); flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "screen: name a clone of posteriordb")
		os.Exit(2)
	}
	s.database = filepath.Join(flag.Arg(0), "posterior_database")
	if err := s.run(); err != nil {
		fmt.Fprintln(os.Stderr, "screen:", err)
		os.Exit(1)
	}
}

func (s *study) run() (err error) {
	entries, err := os.ReadDir(filepath.Join(s.database, "posteriors"))
	if err != nil {
		return err
	}
	if _, err := exec.LookPath(s.drey); err != nil {
		return err
	}
	if s.scratch, err = os.MkdirTemp("", "screen"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.scratch)) }()
	for _, entry := range entries {
		name := strings.TrimSuffix(entry.Name(), ".json")
		if err := s.posterior(name); errors.Is(err, errUnfinished) || errors.Is(err, fs.ErrNotExist) {
			fmt.Printf("%s: left out: %v\n", name, err)
		} else if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	for i, t := range s.tallies {
		fmt.Printf("all [%s]: %+v\n", variants[i], t)
	}
	if slices.ContainsFunc(s.tallies, func(t tally) bool { return t.Missed+t.Different > 0 }) {
		return errors.New("the screened summaries differ from the full ones")
	}
	return nil
}

// posterior adds the runs of a posterior to the tallies, up to the first that does not finish.
func (s *study) posterior(name string) error {
	var entry struct {
		Model string `json:"model_name"`
		Data  string `json:"data_name"`
	}
	text, err := os.ReadFile(filepath.Join(s.database, "posteriors", name+".json"))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &entry); err != nil {
		return err
	}
	program := filepath.Join(s.database, "models", "stan", entry.Model+".stan")
	if text, err = os.ReadFile(program); err != nil || !derives.Match(text) {
		return err
	}
	data, err := s.unzip(entry.Data + ".json")
	if err != nil {
		return err
	}
	for i, flags := range variants {
		d, err := s.sample(program, data, flags)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(d.Run().Schema.Sites, func(site store.Site) bool { return site.Kind == store.Deterministic }) {
			return d.Close() // its generated quantities are all random, and left to drey predict
		}
		t, err := compare(d)
		if err := errors.Join(err, d.Close()); err != nil {
			return err
		}
		fmt.Printf("%s [%s]: %+v\n", name, flags, t)
		s.tallies[i].add(t)
	}
	return nil
}

// unzip extracts a data file, and returns its path.
func (s *study) unzip(name string) (string, error) {
	archive, err := zip.OpenReader(filepath.Join(s.database, "data", "data", name+".zip"))
	if err != nil {
		return "", err
	}
	defer archive.Close()
	text, err := fs.ReadFile(archive, name)
	if err != nil {
		return "", err
	}
	path := filepath.Join(s.scratch, "data.json")
	return path, os.WriteFile(path, text, 0o600)
}

// sample makes a run and opens its draws.
func (s *study) sample(program, data, flags string) (results.Draws, error) {
	dir := filepath.Join(s.scratch, "run")
	if err := os.RemoveAll(dir); err != nil {
		return nil, err
	}
	limited := []string{"-c", `ulimit -t "$0" && exec "$@"`, strconv.Itoa(s.limit), s.drey}
	run := []string{"run", program, "--data", data, "--seed", strconv.Itoa(s.seed), "--engine", "wasm", "--quiet", "--out", dir}
	if err := exec.Command("sh", slices.Concat(limited, run, strings.Fields(flags))...).Run(); err != nil {
		return nil, fmt.Errorf("%w with [%s]: %w", errUnfinished, flags, err)
	}
	return results.OpenOwn(dir)
}
