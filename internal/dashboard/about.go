package dashboard

import (
	"cmp"
	"fmt"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// About says what a run samples, and how. What the run has not recorded is empty.
type About struct {
	Model string `json:"model"` // its formula, its file or its name
	Data  string `json:"data"`
	Plan  string `json:"plan"`
}

// aboutOf describes a run.
func aboutOf(run *store.Run) About {
	out := About{Model: run.Model, Plan: run.Settings.Kernel}
	for _, f := range run.Files {
		switch f.Role {
		case "program":
			out.Model = cmp.Or(f.Source, out.Model)
		case "data":
			out.Data = cmp.Or(f.Source, "given by the program")
		}
	}
	if run.Plan == nil {
		return out
	}
	out.Plan = cmp.Or(run.Plan.Summary, out.Plan)
	if n := run.Plan.Facts.Parameters; n > 0 {
		out.Model = fmt.Sprintf("%s, with %s", out.Model, phrase.Count(n, "parameter"))
	}
	return out
}
