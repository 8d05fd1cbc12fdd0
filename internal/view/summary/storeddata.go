package summary

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// maxExplainedBytes is the largest data file that is searched for the cause of a run's problems.
const maxExplainedBytes = 100 << 20

// StoredData returns the data and observations in a run's directory, for Explain. It returns none if they cannot be had
// without the program that made the run, or cannot be read: a summary does not need them.
func StoredData(run *fitted.Inputs) Data {
	info, err := os.Stat(filepath.Join(run.Dir, store.DataFile))
	sample, isComplete := surveyedData(run)
	if isComplete || fitted.OutOfCore(run.Info) || (err == nil && info.Size() > maxExplainedBytes) {
		return sample
	}
	isModel := func(f store.Input) bool {
		return f.Name == store.ProgramFile || (strings.HasPrefix(f.Name, store.ModelText) && f.Role == "program")
	}
	if !slices.ContainsFunc(run.Info.Files, isModel) && !loo.Kept(run.Info) {
		return Data{}
	}
	if err == nil && info.Size() > maxExplainedBytes/4 {
		debug.FreeOSMemory() // the sampler's garbage is too fragmented to hold the file
	}
	t, err := run.Table()
	if err != nil {
		return Data{}
	}
	return Data{Columns: t.Columns, Observed: t.Observed}
}

// surveyedData returns the rows that a run's survey kept, which show the same separation as all rows. They lack factors
// with many levels, and any observations but the first outcome.
func surveyedData(run *fitted.Inputs) (_ Data, isComplete bool) {
	findings, _ := fitted.ReadSurvey(run.Info, run.Dir)
	if findings == nil {
		return Data{}, false
	}
	outcome, columns := findings.Outcome()
	d := Data{Columns: modeldata.Model{Model: &model.Model{Columns: columns}}.DataColumns()}
	for _, c := range columns {
		if c.Name == outcome {
			d.Observed = []loo.Observation{{Site: store.Site{Name: outcome, Shape: c.Shape}, Values: c.Array().Float64s()}}
		}
	}
	return d, d.Observed != nil && len(run.Info.Events) <= 1 && len(columns) == len(findings.Sample.Columns)
}
