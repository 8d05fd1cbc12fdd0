package fitted

import "github.com/drey-sampler/drey/internal/sampler/modeldata"

// DurationUnits returns the units of the fitted durations, by column. m is the run's model. Its notes have the units of
// draws in memory, and of an earlier run that was streamed or has a survey.
func (in *Inputs) DurationUnits(m modeldata.Model) (units map[string]string, err error) {
	if in.Dir == "" || !Keeps(in.Info, modeldata.DurationsFile) {
		return m.DurationUnits(), nil
	}
	err = readInput(in.Info, in.Dir, modeldata.DurationsFile, &units)
	return units, err
}
