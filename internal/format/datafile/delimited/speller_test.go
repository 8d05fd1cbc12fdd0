package delimited

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// TestSpellerReadsAhead: every column gets its own text in any order, and asking for all in order takes few scans.
func TestSpellerReadsAhead(t *testing.T) {
	const width = 100
	var names, cells []string
	for k := range width {
		names, cells = append(names, fmt.Sprint("x", k)), append(cells, fmt.Sprintf("%d.50", k))
	}
	data := []byte(strings.Join(names, ",") + "\n" + strings.Join(cells, ",") + "\n")
	how, err := dialectOf("wide.csv", data, "")
	if err != nil {
		t.Fatal(err)
	}
	table, scans := csvText{dialect: how, data: data}.textTable(int64(len(data))), 0
	open := table.Open
	table.Open = func() (NextRow, ChunkSource) {
		scans++
		return open()
	}
	columns, err := table.Read(false)
	if err != nil {
		t.Fatal(err)
	}
	check := func(k int) {
		if texts, err := columns[k].Spelled(); err != nil || !slices.Equal(texts, cells[k:k+1]) {
			t.Errorf("column %d is spelled %q: %v", k, texts, err)
		}
	}
	scans = 0
	for k := range width {
		check(k)
	}
	if scans != 7 { // of 1, 2, 4, … 64 columns
		t.Errorf("%d scans", scans)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 10 * width {
		check(random.IntN(width))
	}
}
