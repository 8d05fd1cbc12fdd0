package native

import (
	"math/rand/v2"
	"slices"
	"testing"

	"golang.org/x/sys/cpu"
)

// TestTiles: tiles of each width that the processor has give the bits of the definition, and write nothing but the result and the scratch.
func TestTiles(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 9))
	for width, has := range map[tiled]bool{widestTile / 2: cpu.X86.HasAVX2, widestTile: cpu.X86.HasAVX512F} {
		for turn := 0; has && turn < 300; turn++ {
			m, k, n := 1+r.IntN(9), 1+r.IntN(9), 1+r.IntN(35)
			switch turn {
			case 0, 1: // several slabs
				n += slabColumns
			case 5, 6: // several blocks
				m, k = m+8, k+blockElements/8
			}
			p := Product{A: Matrix{0, k, 1}, B: Matrix{m * k, n, 1}, Out: Matrix{m*k + k*n, n + 1, 1}, Rows: m, Inner: k, Columns: n, Lanes: turn%2 == 0, Blocked: turn%5 < 2}
			if p.Scratch = p.Out.At + m*(n+1); turn%3 == 0 { // both are transposed, and the rows of the first reversed
				p.A, p.B = Matrix{m - 1, -1, m}, Matrix{m * k, 1, k}
			}
			got := make([]float64, p.Scratch+p.Room())
			for i := range got {
				got[i] = r.NormFloat64()
			}
			want := slices.Clone(got)
			width.multiply(got, p)
			if multiply(want, p); !slices.Equal(got[:p.Scratch], want[:p.Scratch]) {
				t.Fatalf("tiles of %d columns: %+v differs", width, p)
			}
		}
	}
}
