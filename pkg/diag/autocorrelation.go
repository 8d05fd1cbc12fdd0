package diag

import (
	"math"
	"math/bits"
)

const (
	productLags = 4  // lags that multiply adds
	mostDirect  = 48 // up to this lag, direct products are cheaper than an FFT
	lagGrowth   = 8  // an FFT computes this multiple of the lags already known
	reachMargin = 4  // an FFT computes this multiple of the lags that reach predicts

	noise = 0.01 // autocorrelations below this are lost in noise
)

// correlogram computes the autocovariances of equal-length rows, averaged over the rows, each about its own mean, with
// divisor draws. Lags are computed on demand, because an ESS needs only a few dozen of a chain's thousands. Its buffers
// are reused.
type correlogram struct {
	draws   int
	means   []float64   // of the rows
	memory  []float64   // backing array of centred
	centred [][]float64 // the rows minus their means, each followed by widestProducts zeros
	lags    []float64   // autocovariances computed so far, from lag 0

	ahead                [widestProducts]float64 // sums of products, from the last pass of multiply
	aheadFirst, aheadEnd int                     // the range of their lags

	transforms  [bits.UintSize]*transform // cached FFT plans, indexed by the bit length of their size
	power       []complex128
	now, before []complex128 // spectra of the current and previous block of a pair of rows
}

// load resets g to a copy of rows. It returns false if they contain a NaN or an infinity.
func (g *correlogram) load(rows [][]float64) bool { return g.loadAbout(rows, quickMean) }

// loadAbout is load with each row's mean replaced by centre(row).
func (g *correlogram) loadAbout(rows [][]float64, centre func(row []float64) float64) bool {
	g.draws, g.aheadEnd = len(rows[0]), 0
	stride := g.draws + widestProducts
	g.memory = sized(g.memory, len(rows)*stride)
	g.means, g.centred, g.lags = g.means[:0], g.centred[:0], g.lags[:0]
	for i, row := range rows {
		m := centre(row)
		if math.IsNaN(m) || math.IsInf(m, 0) {
			return false
		}
		to := g.memory[i*stride : (i+1)*stride]
		subtract(to, row, m)
		clear(to[g.draws:])
		g.means, g.centred = append(g.means, m), append(g.centred, to[:g.draws])
	}
	return true
}

// quickMean is mean with four independent accumulators, so that the additions can be pipelined.
func quickMean(x []float64) float64 {
	m := shiftedSum(x, 0) / float64(len(x))
	if math.IsNaN(m) || math.IsInf(m, 0) {
		return m
	}
	return m + shiftedSum(x, m)/float64(len(x))
}

// rhat returns the R-hat of the rows that were loaded: see potentialScaleReduction.
func (g *correlogram) rhat() float64 {
	n := float64(g.draws)
	return math.Sqrt(variance(g.means, mean(g.means))/(g.lag(0)*n/(n-1)) + (n-1)/n)
}

// lag returns the autocovariance at a lag below draws.
func (g *correlogram) lag(k int) float64 {
	for k >= len(g.lags) {
		known := len(g.lags)
		if wanted := g.reach(); known < mostDirect && wanted < mostDirect {
			g.multiply()
		} else {
			g.transform(max(lagGrowth*known, reachMargin*wanted))
		}
	}
	return g.lags[k]
}

// reach predicts from the known lags how many will be needed.
func (g *correlogram) reach() int {
	last := len(g.lags) - 1
	if last < 2 {
		return 0
	}
	return min(reach(last, g.lags[last/2]/g.lags[0], g.lags[last]/g.lags[0]), g.draws)
}

// reach predicts the lag at which the autocorrelation falls to the noise level, extrapolating geometrically from its
// values at lag/2 (half) and lag (whole).
func reach(lag int, half, whole float64) int {
	switch {
	case !(whole > noise && half > noise):
		return lag
	case whole >= half:
		return math.MaxInt32
	}
	return lag + int(min(float64(lag-lag/2)*math.Log(noise/whole)/math.Log(whole/half), math.MaxInt32/2))
}

// multiply adds the next productLags lags, computed directly. It may compute more, but releases them at the same pace,
// so that the choice between products and an FFT does not depend on the CPU.
func (g *correlogram) multiply() {
	first := len(g.lags)
	if first >= g.aheadEnd {
		var sums [widestProducts]float64
		clear(g.ahead[:])
		for _, row := range g.centred {
			n := products(&sums, row, first)
			for k, s := range sums[:n] {
				g.ahead[k] += s
			}
			g.aheadFirst, g.aheadEnd = first, first+n
		}
	}
	for _, sum := range g.ahead[first-g.aheadFirst:][:min(productLags, g.draws-first, g.aheadEnd-first)] {
		g.lags = append(g.lags, sum/(float64(g.draws)*float64(len(g.centred))))
	}
}

// transform computes at least the given number of lags (at most all) by FFTs of blocks of that length: Rader (1970),
// "An improved algorithm for high speed autocorrelation with applications to spectral estimation". It uses a single
// block of all draws when that is cheaper.
//
// The products of a block's draws with those up to one block later come from conj(F(j))·(F(j) + F(j+1)·(−1)^k), where
// F(j) is the spectrum of block j zero-padded to twice its length. Two rows x and y share one transform of x + iy: the
// real part of its autocovariance is the sum of theirs.
func (g *correlogram) transform(lags int) {
	lags = min(lags, g.draws)
	block := powerOfTwo(lags)
	size, known := 2*block, min(block, g.draws)
	if whole := powerOfTwo(g.draws + lags); work(whole) <= (g.draws+block-1)/block*work(size) {
		block, size, known = g.draws, whole, min(whole-g.draws, g.draws)
	}
	spectrum := g.sized(size)
	clear(g.power)
	for i := 0; i < len(g.centred); i += 2 {
		rows := g.centred[i:min(i+2, len(g.centred))]
		for at := 0; at < g.draws; at += block {
			g.now, g.before = g.before, g.now
			g.fill(rows, at, min(at+block, g.draws))
			spectrum.forward(g.now)
			if at > 0 {
				g.join()
			}
			for k, z := range g.now {
				g.power[k] += complex(float64(real(z)*real(z))+float64(imag(z)*imag(z)), 0)
			}
		}
	}
	spectrum.inverse(g.power)
	scale := 1 / (float64(size) * float64(g.draws) * float64(len(g.centred)))
	g.lags = g.lags[:0]
	for _, z := range g.power[:known] {
		g.lags = append(g.lags, real(z)*scale)
	}
}

// powerOfTwo returns the smallest power of two that is at least n.
func powerOfTwo(n int) int { return 1 << bits.Len(uint(n-1)) }

// work is the approximate relative cost of computing and accumulating a spectrum of the given size, a power of two.
func work(size int) int { return size * (bits.Len(uint(size)) + 6) }

// sized returns the FFT plan for size and resizes the spectrum buffers.
func (g *correlogram) sized(size int) *transform {
	g.power, g.now, g.before = sized(g.power, size), sized(g.now, size), sized(g.before, size)
	at := bits.Len(uint(size))
	if g.transforms[at] == nil {
		g.transforms[at] = newTransform(size)
	}
	return g.transforms[at]
}

// join adds the cross spectrum of the previous and current blocks. In bit-reversed order the odd frequencies are the
// second half.
func (g *correlogram) join() {
	half := len(g.now) / 2
	for k, z := range g.before[:half] {
		g.power[k] += over(g.now[k], z)
	}
	for k, z := range g.before[half:] {
		g.power[half+k] -= over(g.now[half+k], z)
	}
}

// fill sets now to draws [first, end) of one or two rows, as real and imaginary parts, padded with zeros.
func (g *correlogram) fill(rows [][]float64, first, end int) {
	x := rows[0][first:end]
	clear(g.now[len(x):])
	if len(rows) == 1 {
		for i, v := range x {
			g.now[i] = complex(v, 0)
		}
		return
	}
	y := rows[1][first:end]
	for i, v := range x {
		g.now[i] = complex(v, y[i])
	}
}
