package fitted

import "github.com/drey-sampler/drey/internal/sampler/modeldata"

// KeyDecimals returns what the run recorded of modeldata.Model.KeyDecimals, or nil. m is the run's model, which has the
// record of draws in memory.
func (in *Inputs) KeyDecimals(m modeldata.Model) (decimals map[string]int, err error) {
	if in.Dir == "" {
		return m.KeyDecimals, nil
	}
	if Keeps(in.Info, modeldata.KeyDecimalsFile) {
		err = readInput(in.Info, in.Dir, modeldata.KeyDecimalsFile, &decimals)
	}
	return decimals, err
}
