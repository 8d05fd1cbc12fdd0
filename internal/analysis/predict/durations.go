package predict

// This file converts the durations of new rows to the units of the fitted rows.

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// InUnits returns data with its durations in the given units, which are by column. Plain numbers stay as they are. A
// column that can't be converted becomes an error, and one without a fitted unit gets a note.
func InUnits(data model.Data, units map[string]string) model.Data {
	out := maps.Clone(data)
	if len(units) > 0 {
		out = withDurationNotes(data)
	}
	for name, x := range out {
		unit := unitFor(name, units)
		switch x := x.(type) {
		case dataset.Array:
			if list := x.List; list != nil {
				x.List = func() model.Data { return InUnits(list(), units) }
			}
			out[name] = inUnit(name, x, unit)
		case *dataset.MissingError:
			converted := inUnit(name, x.Known, unit)
			if known, ok := converted.(dataset.Array); ok {
				converted = &dataset.MissingError{Err: x.Err, Known: known}
			}
			out[name] = converted
		}
	}
	return out
}

// withDurationNotes returns a copy of data in which each []time.Duration is an array with its unit, as a file's column is.
func withDurationNotes(data model.Data) model.Data {
	out := maps.Clone(data)
	for name, x := range data {
		if durations, ok := x.([]time.Duration); ok {
			a := dataset.Array{Shape: []int{len(durations)}, Note: column.DurationNote(name, "nanoseconds")}
			for _, d := range durations {
				a.I64 = append(a.I64, d.Nanoseconds())
			}
			out[name] = a
		}
	}
	return out
}

// isDuration reports whether a column's note says that it holds durations.
func isDuration(note string) bool {
	_, unit := column.ParseDurationNote(note)
	return unit != ""
}

// unitFor returns the unit for a column, or "". Names match as they do for models: exactly, or else without case and separators.
func unitFor(name string, units map[string]string) string {
	if unit, ok := units[name]; ok {
		return unit
	}
	for _, fitted := range slices.Sorted(maps.Keys(units)) {
		if formula.NormalisedName(fitted) == formula.NormalisedName(name) {
			return units[fitted]
		}
	}
	return ""
}

// inUnit returns a dataset.Array or an error.
func inUnit(name string, a dataset.Array, unit string) any {
	_, own := column.ParseDurationNote(a.Note)
	if own == "" || own == unit {
		return a
	}
	if unit == "" {
		a.Note = column.DurationNote(name, own) + ", and are not converted, since the run records no unit for them: " +
			"cast them to the unit of the fitted rows if that differs, or fit the model again"
		return a
	}
	var ok bool
	if a.I64, a.F64, ok = column.ConvertDurations(a.I64, a.F64, own, unit); !ok {
		return fmt.Errorf("column %s has durations in %s, but the fitted rows had %s: convert it to that unit", name, own, unit)
	}
	a.Spelled, a.Note = nil, column.DurationNote(name, unit)+", converted from "+own+" to match the fit"
	return a
}
