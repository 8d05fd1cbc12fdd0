package check_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestWriteDensities evaluates a standard normal at given positions, and beyond them.
func TestWriteDensities(t *testing.T) {
	m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, _ struct{}) { c.Sample("a", dist.Normal(0, 1)) }, nil)}
	request := check.DensityRequest{Positions: filepath.Join(t.TempDir(), "positions.json"), Sites: true}
	var out bytes.Buffer
	write := func(positions string) error {
		if err := os.WriteFile(request.Positions, []byte(positions), 0o600); err != nil {
			t.Fatal(err)
		}
		return check.WriteDensities(t.Context(), &out, m, plan.DefaultConfig(), request)
	}
	for _, bad := range []string{"[]", "[[1, 2]]"} {
		if err := write(bad); err == nil || !strings.Contains(err.Error(), "positions of 1 numbers") {
			t.Errorf("%s: %v", bad, err)
		}
	}
	if err := write("[[3], [6]]"); err != nil {
		t.Fatal(err)
	}
	var reply struct {
		Points []struct {
			Position, Gradient []byte
			LogDensity         []byte `json:"log_density"`
			Sites              map[string][]byte
		}
	}
	if err := json.Unmarshal(out.Bytes(), &reply); err != nil {
		t.Fatal(err)
	}
	number := func(raw []byte) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(raw)) }
	var at []float64
	for _, p := range reply.Points {
		x := number(p.Position)
		want := -(x*x + math.Log(2*math.Pi)) / 2
		if math.Abs(number(p.LogDensity)-want)+math.Abs(number(p.Sites["a"])-want)+math.Abs(number(p.Gradient)+x) > 1e-12 {
			t.Errorf("at %v: log density %v, gradient %v", x, number(p.LogDensity), number(p.Gradient))
		}
		if x != float64(float32(x)) {
			t.Errorf("%v is not exact in f32", x)
		}
		at = append(at, math.Round(100*x)/100)
	}
	if slices.Sort(at); !slices.Equal(at, []float64{1.5, 3, 3.5, 5.5, 6, 7.5}) {
		t.Errorf("points %v", at)
	}
}
