package modeldata

// This file records the units of a model's durations, to which new rows are converted.

import (
	"encoding/json"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
)

// DurationsFile is where a run keeps Model.DurationUnits. Its prefix lets coordinators of earlier releases store it.
const DurationsFile = store.ModelText + "durations.json"

// DurationUnits returns the unit of each column of durations that the model uses, by the column's name in its table.
// A model that was bound to a run's data.arrow has none.
func (m Model) DurationUnits() map[string]string {
	units := map[string]string{}
	for _, note := range m.Notes {
		if name, unit := column.ParseDurationNote(note); unit != "" {
			units[name] = unit
		}
	}
	return units
}

// durationsDocument returns the content of DurationsFile, or zero if there are no durations.
func (m Model) durationsDocument() (plan.Document, error) {
	units := m.DurationUnits()
	if len(units) == 0 {
		return plan.Document{}, nil
	}
	text, err := json.MarshalIndent(units, "", "  ")
	return plan.Document{Text: append(text, '\n')}, err
}
