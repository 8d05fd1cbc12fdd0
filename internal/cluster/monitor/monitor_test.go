package monitor

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// writeRun stores a run that has ended, whose chains have the given lengths and one site, x.
func writeRun(t *testing.T, size int, lengths []int, draw func(element, chain int) float64) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "run")
	run := store.Run{
		State: store.Running, Settings: store.Settings{Chains: len(lengths), Draws: slices.Max(lengths), Thin: 1},
		Schema: store.Schema{SampleStats: true, Sites: []store.Site{{Name: "x", Shape: []int{size}, DType: store.F64, Kind: store.Latent}}},
	}
	w, err := store.CreateBlocks(dir, run, nil, len(lengths), false, store.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var blocks []store.Block
	ledger := store.Ledger{Draws: uint64(run.Settings.Draws), Heads: make([]store.Head, len(lengths))}
	for chain, draws := range lengths {
		if draws == 0 {
			continue
		}
		b := store.Block{Pack: uint32(chain), Digest: [32]byte{1, byte(chain)}, Chain: chain, Chains: 1, Phase: store.Sampling, Draws: draws}
		for _, c := range run.Schema.Columns() {
			b.Columns = append(b.Columns, make([]byte, draws*c.Elements*c.DType.Size()))
		}
		for i := range draws * size {
			binary.LittleEndian.PutUint64(b.Columns[len(b.Columns)-1][8*i:], math.Float64bits(draw(i%size, chain)))
		}
		blocks, ledger.Heads[chain] = append(blocks, b), store.Head{Blocks: 1, Digest: b.Digest}
	}
	if err := errors.Join(w.Write(blocks), w.SetLedger(ledger), w.Update(func(r *store.Run) { r.State = store.Done }), w.Close()); err != nil {
		t.Fatal(err)
	}
	return dir
}

func noise() func(element, chain int) float64 {
	random := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	return func(int, int) float64 { return random.NormFloat64() }
}

// checkOf makes a live check of about so many values of a directory.
func checkOf(t *testing.T, dir string, values int) finding {
	t.Helper()
	r, err := store.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	f := newDiagnostics(r.Packs(), r.Run().Settings.Chains, 1, &r.Run().Schema)
	if err := f.catchUp(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	found, err := f.check(t.Context(), largestWindow(r), values, nil)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// TestLaggingChains checks that there is an R-hat while packs wait for a worker, but no convergence.
func TestLaggingChains(t *testing.T) {
	v := checkOf(t, writeRun(t, 1, []int{0, 1000, 1000, 0, 1000, 0}, noise()), quickValues).verdict
	if rhat, _ := v.Worst(); v.Chains != 3 || v.Draws != 1000 || !(rhat < 1.05) || v.State() != verdict.NotChecked {
		t.Errorf("%+v, with R-hat %v", v, rhat)
	}
}

// TestPartialCheck checks that the running moments find the one bad parameter, and that good ones prove nothing.
func TestPartialCheck(t *testing.T) {
	lengths, draw := slices.Repeat([]int{250}, 8), noise()
	if v := checkOf(t, writeRun(t, 30, lengths, draw), 0).verdict; v.State() != verdict.NotChecked {
		t.Errorf("a sound run: %+v", v)
	}
	dir := writeRun(t, 30, lengths, func(element, chain int) float64 {
		if element == 23 {
			return draw(0, 0) + float64(chain)
		}
		return draw(0, 0)
	})
	found := checkOf(t, dir, 0)
	if v := found.verdict; len(found.parameters) != fewestChecked || !v.Has(verdict.RHat) || !strings.Contains(v.Reasons[0].Text, "x[23]") {
		t.Errorf("%+v, of %d parameters", v, len(found.parameters))
	}
}

func TestStaleVerdicts(t *testing.T) {
	sound := verdict.Verdict{Chains: 4, Draws: 800}
	short := verdict.Verdict{Chains: 4, Draws: 800, Reasons: []verdict.Reason{{Kind: verdict.LowESS}}}
	stuck := verdict.Verdict{Chains: 4, Draws: 800, Reasons: []verdict.Reason{{Kind: verdict.StuckChains}}}
	for _, c := range []struct {
		found                  verdict.Verdict
		committed, divergences uint64
		want                   string
	}{
		{sound, 3600, 0, "converged"},
		{sound, 3600, 1, "not converged: divergences"},
		{sound, 6000, 0, "not checked yet"},
		{verdict.Verdict{Chains: 4, Draws: 1999}, 8000, 0, "not checked yet"},
		{short, 6000, 0, "not converged: low ESS"},
		{short, 8000, 0, "not checked yet"},
		{stuck, 8000, 0, "not converged: stuck chains"},
	} {
		s := &transport.RunStatus{State: transport.Sampling, Committed: c.committed, Target: 8000}
		if got := current(c.found, s, c.divergences); got.String() != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// TestSmallRunsGoFirst queues a small run once a large one has been taken, and notes the order in which they are stored.
func TestSmallRunsGoFirst(t *testing.T) {
	c := NewChecker()
	defer c.Close()
	var order []int
	request := func(size int) *job {
		dir := writeRun(t, size, []int{100, 100}, noise())
		run, err := store.ReadRun(dir)
		if err != nil {
			t.Fatal(err)
		}
		j, _ := c.request(dir, run, func(context.Context, []byte) error {
			order = append(order, size)
			return nil
		})
		return j
	}
	large := request(200)
	c.next(math.Inf(1))
	request(150)
	request(30)
	request(1)
	if err := c.check(large); err != nil {
		t.Fatal(err)
	}
	c.drain(math.Inf(1))
	if want := []int{1, 30, 200, 150}; !slices.Equal(order, want) {
		t.Errorf("the order is %v, want %v", order, want)
	}
}

func TestLookupStoresVerdicts(t *testing.T) {
	dirs := []string{writeRun(t, 1, []int{1000, 1000}, noise()), "", writeRun(t, 1, []int{10, 10}, noise()), t.TempDir()}
	for _, patience := range []time.Duration{time.Minute, 0} {
		c := NewChecker()
		got := c.Lookup(t.Context(), dirs, patience)
		c.Close()
		if got[0].Label() != verdict.LabelConverged || got[0].Pending != verdict.Unreviewed || !got[2].Has(verdict.LowESS) || got[1].State() != verdict.NotChecked || got[3].State() != verdict.NotChecked {
			t.Errorf("with a patience of %v: %v", patience, got)
		}
	}
}
