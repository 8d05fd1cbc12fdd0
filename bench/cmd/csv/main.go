// Command csv compares how long drey and pandas take to read a large CSV file, in turn and each in a process of its own.
package main

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
	"github.com/drey-sampler/drey/internal/format/datafile"
)

const columns = 20

// pandas prints the seconds that the second of two readings takes, in which nothing is new to the process, and those of the processor.
const pandas = `import sys, time, pandas
for _ in range(2):
    wall, cpu = time.perf_counter(), time.process_time()
    table = pandas.read_csv(sys.argv[1], engine=sys.argv[2])
    print(time.perf_counter() - wall, time.process_time() - cpu)
    del table`

// parsers are the values of read_csv's engine that may be the fastest.
var parsers = [...]string{"c", "pyarrow"}

func main() {
	rows := flag.Int("rows", 2_000_000, "rows of the file, of 20 random normal numbers each")
	rounds := flag.Int("rounds", 9, "how often each reads it")
	python := flag.String("python", "python3", "a Python with pandas and pyarrow")
	read := flag.String("read", "", "time drey on this file, and nothing else")
	flag.Parse()
	var err error
	if *read != "" {
		err = timeRead(*read)
	} else {
		err = compare(*rows, *rounds, *python)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "csv:", err)
		os.Exit(1)
	}
}

func timeRead(path string) error {
	start := time.Now()
	_, err := datafile.Read(path)
	fmt.Println(time.Since(start).Seconds())
	return err
}

func compare(rows, rounds int, python string) error {
	if rows < 1 || rounds < 1 {
		return errors.New("-rows and -rounds must be at least 1")
	}
	dir, err := os.MkdirTemp("", "drey-csv-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "normal.csv")
	if err := write(path, rows); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	var wall, cpu [1 + len(parsers)][]float64 // of drey, then of pandas
	for range rounds {
		drey := exec.Command(self, "-read", path)
		ours, err := lastLine(drey)
		if err != nil {
			return err
		}
		used := drey.ProcessState.UserTime() + drey.ProcessState.SystemTime() // with the start of the process, some milliseconds
		wall[0], cpu[0] = append(wall[0], ours[0]), append(cpu[0], used.Seconds())
		for i, parser := range parsers {
			theirs, err := lastLine(exec.Command(python, "-c", pandas, path, parser))
			if err != nil {
				return err
			}
			wall[1+i], cpu[1+i] = append(wall[1+i], theirs[0]), append(cpu[1+i], theirs[1])
		}
	}
	table := fmt.Sprintf("%d × %d numbers, %d rounds.\n\n", rows, columns, rounds) +
		benchtable.Header("reader", "wall time, s", "CPU time, s") + benchtable.Row("drey", spread(wall[0]), spread(cpu[0]))
	for i, parser := range parsers {
		table += benchtable.Row("pandas, "+parser, spread(wall[1+i]), spread(cpu[1+i]))
	}
	fmt.Print(benchtable.Mark("csv", table))
	return nil
}

// write makes the file. Numbers have the digits that it takes to tell them apart, as pandas writes them.
func write(path string, rows int) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()
	w := bufio.NewWriter(f)
	rng := rand.New(rand.NewPCG(1, 2))
	var line []byte
	for k := range columns {
		line = fmt.Appendf(line, "x%d,", k)
	}
	for range rows + 1 {
		line[len(line)-1] = '\n'
		if _, err := w.Write(line); err != nil {
			return err
		}
		line = line[:0]
		for range columns {
			line = append(strconv.AppendFloat(line, rng.NormFloat64(), 'g', -1, 64), ',')
		}
	}
	return errors.Join(w.Flush(), f.Close())
}

// lastLine returns the numbers in the last line that a command prints.
func lastLine(c *exec.Cmd) ([]float64, error) {
	c.Stderr = os.Stderr
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.Path, err)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	var numbers []float64
	for _, field := range strings.Fields(lines[len(lines)-1]) {
		x, err := strconv.ParseFloat(field, 64)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c.Path, err)
		}
		numbers = append(numbers, x)
	}
	return numbers, nil
}

func spread(x []float64) string {
	slices.Sort(x)
	return fmt.Sprintf("%.2f [%.2f, %.2f]", x[len(x)/2], x[0], x[len(x)-1])
}
