package diag

import "math/bits"

// An indicator's autocovariances are computed by bit counting below lag mostCounted; beyond it an FFT is cheaper. The
// decay up to lag guessedAt predicts whether the FFT will be needed.
const (
	mostCounted = 512
	guessedAt   = 16
)

// indicator is a 0/1 series over equal-length rows, packed 64 draws to a word so that autocovariances reduce to
// population counts.
type indicator struct {
	draws       int
	rows        [][]uint64
	memory      []uint64
	ones        []int
	first, last []int // per row, the number of ones among the first and the last lag draws
	lag         int
}

// within sets the indicator to whether low ≤ x ≤ high. Rows are at least two draws long.
func (b *indicator) within(rows [][]float64, low, high float64) {
	b.draws, b.lag = len(rows[0]), 0
	words := (b.draws+63)/64 + 1 // plus a zero word, so that every word has a successor
	b.memory = sized(b.memory, words*len(rows))
	b.rows, b.ones = b.rows[:0], b.ones[:0]
	b.first, b.last = sized(b.first, len(rows)), sized(b.last, len(rows))
	clear(b.first)
	clear(b.last)
	for i, x := range rows {
		row := b.memory[i*words : (i+1)*words]
		ones := 0
		for k := range row {
			word := maskWithin(x[min(64*k, len(x)):min(64*(k+1), len(x))], low, high)
			row[k] = word
			ones += bits.OnesCount64(word)
		}
		b.rows, b.ones = append(b.rows, row), append(b.ones, ones)
	}
}

// autocovariance returns the autocovariance at lag, averaged over the rows, each about its own mean, with divisor
// draws. Lags must be requested in ascending order.
func (b *indicator) autocovariance(lag int) float64 {
	for ; b.lag < lag; b.lag++ {
		for i, row := range b.rows {
			b.first[i] += at(row, b.lag)
			b.last[i] += at(row, b.draws-1-b.lag)
		}
	}
	sum := 0.0
	for i, row := range b.rows {
		both := 0
		word, shift := lag/64, lag%64
		draws := row[:len(row)-1-word]
		now, next := row[word:][:len(draws)], row[word+1:][:len(draws)]
		for k, early := range draws {
			later := now[k]>>(shift&63) | next[k]<<1<<((63-shift)&63)
			both += bits.OnesCount64(early & later)
		}
		m := float64(b.ones[i]) / float64(b.draws)
		sum += float64(both) - float64(m*float64(2*b.ones[i]-b.first[i]-b.last[i])) + float64(m*m*float64(b.draws-lag))
	}
	return sum / (float64(b.draws) * float64(len(b.rows)))
}

func at(row []uint64, draw int) int { return int(row[draw>>6] >> (draw & 63) & 1) }

// means returns each row's fraction of ones, reusing dst.
func (b *indicator) means(dst []float64) []float64 {
	dst = dst[:0]
	for _, n := range b.ones {
		dst = append(dst, float64(n)/float64(b.draws))
	}
	return dst
}

// numbers unpacks the rows to floats.
func (b *indicator) numbers() [][]float64 {
	rows := make([][]float64, len(b.rows))
	for i, row := range b.rows {
		rows[i] = make([]float64, b.draws)
		for k := range rows[i] {
			rows[i][k] = float64(at(row, k))
		}
	}
	return rows
}
