package adapt

import (
	"errors"

	"github.com/drey-sampler/drey/internal/format/fields"
)

// sharedBit is set in the version of reports and decisions that end with a kernel's shared values: a length u32, then
// that many f64 for each report.
const sharedBit = 1 << 8

// meanShared averages each shared value, in chain order, over the chains for which it is finite. It returns nil if
// there are no shared values.
func meanShared(reports []Report) []float64 {
	if len(reports) == 0 || len(reports[0].Shared) == 0 {
		return nil
	}
	mean := make([]float64, len(reports[0].Shared))
	for k := range mean {
		n := 0.0
		for i := range reports {
			if x := reports[i].Shared[k]; isFinite(x) {
				n++
				mean[k] += x/n - mean[k]/n // the sum might overflow
			}
		}
	}
	return mean
}

// withShared sets sharedBit in version if there are shared values.
func withShared(version uint32, shared []float64) uint32 {
	if len(shared) > 0 {
		return version | sharedBit
	}
	return version
}

// codeShared encodes or decodes lists of equal length, if the version has sharedBit set.
func codeShared(c *fields.Coder, version uint32, lists int, list func(i int) *[]float64) {
	if version&sharedBit == 0 {
		return
	}
	n := len(*list(0))
	if c.Int(&n); n == 0 {
		c.Fail(errors.New("its list of shared values is empty"))
	}
	for i := range lists {
		c.Floats(list(i), n)
	}
}
