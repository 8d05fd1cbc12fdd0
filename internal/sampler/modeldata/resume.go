package modeldata

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/model"
)

// CheckAgainst returns an error if the current model is not the one that produced a run. Another drey version may
// compile the same model to a different program, so across versions only the sites are compared.
func (m Model) CheckAgainst(r *store.Run, b *model.Bundle, versions store.Versions) error {
	if m.ChangedFiles != "" && m.Language != model.Stan { // other rows give another program too, and the model is not to blame
		if err := m.SameData(r); err != nil {
			return err
		}
	}
	var problems []error
	if !version.SamePrograms(r.Versions, versions) {
		problems = append(problems, sameSites(r, &b.Manifest))
	} else if r.Digest != b.Digest {
		problems = append(problems, errors.New("the model has changed since: its program differs; sample the current model with run, or restore the old one"))
	}
	if p := string(m.Precision()); r.Settings.Precision != p {
		problems = append(problems, fmt.Errorf("the run has precision %s, the model %s", r.Settings.Precision, p))
	}
	// A Stan model's columns include the index tables and other constants of its compiled loops, which vary between
	// versions. Its declared data come from the run's own copy.
	if m.Language != model.Stan || version.SamePrograms(r.Versions, versions) && len(r.MadeBy) == 0 {
		problems = append(problems, m.SameData(r))
	}
	for _, f := range r.Files {
		if f.Role == "program" && f.SHA256 != digestOf(m.File.Text) {
			problems = append(problems, fmt.Errorf("its %s was changed", f.Name))
		}
	}
	return errors.Join(problems...)
}

// sameSites returns an error unless a model stores the same sites as a run.
func sameSites(r *store.Run, m *model.Manifest) error {
	now, err := SchemaOf(plan.ConfigOf(r), m)
	if err != nil {
		return err
	}
	text := func(s store.Site) string {
		return fmt.Sprintf("%s %s of type %s and shape %v", s.Kind, s.Name, s.DType, s.Shape)
	}
	for _, s := range r.Schema.Sites {
		if i := slices.IndexFunc(now.Sites, func(t store.Site) bool { return t.Name == s.Name }); i < 0 {
			return fmt.Errorf("the model has changed since: it has no site %s", s.Name)
		} else if t := now.Sites[i]; text(t) != text(s) {
			return fmt.Errorf("the model has changed since: it has the site %s, the run %s", text(t), text(s))
		}
	}
	if len(now.Sites) != len(r.Schema.Sites) {
		return fmt.Errorf("the model has changed since: it has %d sites to store, the run %d", len(now.Sites), len(r.Schema.Sites))
	}
	return nil
}

// VersionNotice returns a note if a run that is being resumed or extended has draws from another drey version. It
// returns "" if it has none, or if no draws will be made.
func VersionNotice(r *store.Run, more bool) string {
	eng, err := engines.Open(r.Settings.Engine, 0)
	if err != nil || r.State == store.Done && !more {
		return "" // resuming reports the error itself
	}
	was, now := r.Versions, version.Of(eng)
	if version.SameBits(was, now) {
		return ""
	}
	return fmt.Sprintf("Note: drey %s, %s, made the existing draws, which are kept. Further draws come from drey %s, %s, so repeating the run may not give the same bits.",
		was.Drey, was.CodeGenerator, now.Drey, now.CodeGenerator)
}

// ReadDocuments reads the stored copies of a run's other inputs into its configuration, and verifies their digests.
func ReadDocuments(c *plan.Config, dir string, run *store.Run) error {
	c.StoredIn = dir
	for _, f := range run.Files {
		doc := &c.Init
		switch f.Name {
		case store.InitFile:
		case store.InverseMassMatrixFile:
			doc = &c.InverseMassMatrix
		case store.TransportFile:
			if doc = &c.Transport; f.Role == plan.MapRole {
				doc = &c.Map
			}
		case store.ExpansionFile:
			doc = &c.Expansion
		default:
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, f.Name))
		if err != nil {
			return err
		}
		if digestOf(text) != f.SHA256 {
			return fmt.Errorf("%s: %s was changed", dir, f.Name)
		}
		*doc = plan.Document{Text: text, Source: f.Source}
	}
	return nil
}
