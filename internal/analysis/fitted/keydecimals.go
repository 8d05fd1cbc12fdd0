package fitted

import "github.com/drey-sampler/drey/internal/sampler/prepared"

// KeyDecimals returns what the run recorded of prepared.Model.KeyDecimals, or nil. m is the run's model, which has the
// record of draws in memory.
func (in *Inputs) KeyDecimals(m prepared.Model) (decimals map[string]int, err error) {
	if in.Dir == "" {
		return m.KeyDecimals, nil
	}
	if Keeps(in.Info, prepared.KeyDecimalsFile) {
		err = readInput(in.Info, in.Dir, prepared.KeyDecimalsFile, &decimals)
	}
	return decimals, err
}
