package multinode

// This file tells a user how their command differs from the one whose run is in the directory.

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// refusal returns the error for a stored run whose command differs in these parts.
func (l *Leader) refusal(s *state, r *Run, changes []string) error {
	if s.record.Format == 0 {
		return &plan.InputError{Err: message.Errorf("--out %s already holds a run, whose command is not recorded there: "+
			"replace it with --overwrite, or choose another --out", l.place())}
	}
	now, before := partsOf(l.Command), partsOf(s.record.Command)
	var verbs []string
	args := []any{l.place()}
	for _, name := range changes {
		var part any = name
		if option, ok := strings.CutPrefix(name, "--"); ok {
			part = message.Part{Text: name, Option: option}
		} else if name == modelPart {
			part = l.modelChange(s, r)
		}
		verbs = append(verbs, "%s%s")
		args = append(args, part, values(before[name], now[name]))
	}
	return &plan.InputError{Err: message.Errorf("--out %s holds the run of another command, which differs in "+strings.Join(verbs, ", ")+": "+
		"repeat that command to continue it, replace it with --overwrite, or choose another --out", args...)}
}

// values shows the two values of a part, unless they are digests.
func values(before, now string) string {
	if strings.HasPrefix(before, digestPrefix) || strings.HasPrefix(now, digestPrefix) {
		return ""
	}
	const absent = "not given"
	return fmt.Sprintf(" (%s there, %s here)", cmp.Or(before, absent), cmp.Or(now, absent))
}

// modelChange names what has changed in the model. A program file holds the model's data too.
func (l *Leader) modelChange(s *state, r *Run) string {
	if r.Model.File.Name != store.ProgramFile {
		return modelPart
	}
	stored, err := os.ReadFile(filepath.Join(l.planDir(s), store.ProgramFile))
	if err != nil {
		return modelPart
	}
	d, err := dreyfile.Compare(stored, r.Model.File.Text)
	if err != nil || len(d.Columns) == 0 {
		return modelPart
	}
	data := fmt.Sprintf("the data (%s)", phrase.Some(d.Columns, 3))
	if d.Model {
		return modelPart + ", " + data
	}
	return data
}
