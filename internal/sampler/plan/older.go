package plan

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// CheckAgainst returns an error where the model, as it is now, is not the one that made a run. Another version of drey may make another
// program of the model; its sites are then those of the run.
func (m Model) CheckAgainst(r *store.Run, b *model.Bundle, versions store.Versions) error {
	var problems []error
	if !version.SamePrograms(r.Versions, versions) {
		problems = append(problems, sameSites(r, &b.Manifest))
	} else if r.Digest != b.Digest {
		problems = append(problems, errors.New("the model has changed since: its program differs; sample it as it is now by run, or go back to what it was"))
	}
	if p := string(m.Precision()); r.Settings.Precision != p {
		problems = append(problems, fmt.Errorf("the run has precision %s, the model %s", r.Settings.Precision, p))
	}
	problems = append(problems, m.SameData(r))
	for _, f := range r.Files {
		if f.Role == "program" && f.SHA256 != digestOf(m.File.Text) {
			problems = append(problems, fmt.Errorf("its %s was changed", f.Name))
		}
	}
	return errors.Join(problems...)
}

// sameSites returns an error unless a model stores the sites that a run has.
func sameSites(r *store.Run, m *model.Manifest) error {
	now, err := schemaOf(ConfigOf(r), m)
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

// OlderNotice says that another version of drey than this one made the draws of a run that is to go on, maybe to more draws; "" where
// none did, or no draw is to be made.
func OlderNotice(r *store.Run, more bool) string {
	eng, err := engines.Open(r.Settings.Engine, 0)
	if err != nil || r.State == store.Done && !more {
		return "" // going on says so
	}
	was, now := r.Versions, version.Of(eng)
	if version.SameBits(was, now) {
		return ""
	}
	return fmt.Sprintf("Note: drey %s, %s, made the draws that there are, and they stay. Those from here on are made by drey %s, %s: who repeats the run need not get the same bits.",
		was.Drey, was.CodeGenerator, now.Drey, now.CodeGenerator)
}
