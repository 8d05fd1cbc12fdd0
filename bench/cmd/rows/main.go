//go:build linux

// Command rows measures a run on data that don't fit in the memory that they may take: how much the process has, and how the time grows with the rows.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

func main() {
	rows := flag.String("rows", "12500000,25000000,50000000", "rows of each run, with commas between; 50 million take 9 GB of disk")
	memory := flag.String("memory", "600MB", "what the rows may take, as drey run --memory")
	kernel := flag.String("kernel", "surrogate", "or hmcecs; each has a table in the manual")
	draws := flag.Int("draws", 50, "draws of each of the 2 chains")
	dir := flag.String("dir", os.TempDir(), "`folder` for the data, which are removed at the end, and for drey's copy of them")
	only := flag.Bool("write", false, "write the data into -dir, and nothing else")
	flag.Parse()
	if err := run(*rows, *memory, *dir, *kernel, *draws, *only); err != nil {
		fmt.Fprintln(os.Stderr, "rows:", err)
		os.Exit(1)
	}
}

func run(rows, memory, dir, kernel string, draws int, only bool) (err error) {
	var counts []int
	for word := range strings.SplitSeq(rows, ",") {
		n, err := strconv.Atoi(word)
		if err != nil || n < 1 {
			return fmt.Errorf("-rows: %q is no number of rows", word)
		}
		counts = append(counts, n)
	}
	if only {
		return write(dir, counts[0])
	}
	if dir, err = os.MkdirTemp(dir, "drey-rows-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	program := filepath.Join(dir, "visits")
	if out, err := exec.Command("go", "build", "-o", program, "./bench/cmd/rows/visits").CombinedOutput(); err != nil {
		return fmt.Errorf("go build, which wants the repository's root: %w\n%s", err, out)
	}
	fmt.Printf("Logistic regression on %d columns, --kernel %s --memory %s, 2 chains of %d draws, %d cores.\n\n", columns, kernel, memory, draws, runtime.GOMAXPROCS(0))
	table := benchtable.Header("rows", "peak memory", "CPU time, s")
	for _, n := range counts {
		row, err := measure(program, filepath.Join(dir, strconv.Itoa(n)), memory, kernel, n, draws)
		if err != nil {
			return err
		}
		table += row
	}
	fmt.Print(benchtable.Mark("out-of-core-"+kernel, table))
	return nil
}

// measure makes one run, prints its wall time, and returns its row of the table.
func measure(program, dir, memory, kernel string, rows, draws int) (row string, err error) {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := write(dir, rows); err != nil {
		return "", err
	}
	cmd := exec.Command(program, "run", "--data", filepath.Join(dir, "part-*.parquet"), "--kernel", kernel, "--memory", memory,
		"--chains", "2", "--draws", strconv.Itoa(draws), "--seed", "1", "--quiet", "--out", filepath.Join(dir, "run"))
	cmd.Env = append(os.Environ(), "XDG_CACHE_HOME="+dir)
	begin := time.Now()
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", strings.Join(cmd.Args, " "), err, out)
	}
	took := time.Since(begin)
	used := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	fmt.Printf("%d rows took %.0f s\n", rows, took.Seconds())
	return benchtable.Row(strconv.Itoa(rows), phrase.Bytes(used.Maxrss*1024), fmt.Sprintf("%.0f", cpu.Seconds())), nil
}
