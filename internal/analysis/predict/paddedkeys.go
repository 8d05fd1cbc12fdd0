package predict

// This file checks the keys of new rows that join a fitted group only by their value: the plot 1.10 is not the plot 1.1, but
// the dose 0.50 is the dose 0.5.

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/model"
)

// KeyFormats checks new rows against the number formats of a run's keys.
type KeyFormats struct {
	decimals map[string]int // as modeldata.Model.KeyDecimals
	notef    func(format string, args ...any)
	noted    map[string]bool // by factor, since rows may come in blocks
}

// KeyFormatsOf returns the KeyFormats of a run whose model is m.
func KeyFormatsOf(run *fitted.Run, m modeldata.Model) (KeyFormats, error) {
	decimals, err := run.KeyDecimals(m)
	return KeyFormats{decimals: decimals, notef: run.Notef, noted: map[string]bool{}}, err
}

// Check returns an error if a key has a group's value, but more zeros than the fitted rows wrote. If the run doesn't know how
// they were written, it gives a note instead. bound is the model with the new rows, whose groups include any new ones.
func (k KeyFormats) Check(bound *model.Model, data model.Data) error {
	factors, err := modeldata.DecimalKeysOf(bound, data)
	for _, f := range factors {
		decimals, isRecorded := k.decimals[f.Factor]
		for _, key := range f.Keys {
			switch group := f.GroupByValue(key); {
			case group == "":
			case isRecorded && modeldata.Decimals(key) > decimals:
				return fmt.Errorf("data %q: the key %s equals the group %s as a number, but the fitted rows don't write it that way: "+
					"write %[3]s if you mean that group, and give a new group a name that differs as a number", f.Factor, key, group)
			case !isRecorded && !k.noted[f.Factor]:
				k.noted[f.Factor] = true
				k.notef("The key %s of %s is taken for the group %s, which has its value. The run doesn't record how its keys were written.",
					key, f.Factor, group)
			}
		}
	}
	return err
}
