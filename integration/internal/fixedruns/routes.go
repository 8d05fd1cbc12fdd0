package fixedruns

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
)

// A check returns an error unless the run that is stored in dir has some property.
type check func(run *store.Run, dir string) error

func route(checks ...check) []check { return checks }

func kernel(want string) check {
	return func(run *store.Run, _ string) error { return equal("kernel", run.Settings.Kernel, want) }
}

func metric(want string) check {
	return func(run *store.Run, _ string) error { return equal("metric", run.Settings.Metric, want) }
}

func precision(want string) check {
	return func(run *store.Run, _ string) error { return equal("precision", run.Settings.Precision, want) }
}

func language(want string) check {
	return func(run *store.Run, _ string) error { return equal("language", run.Language, want) }
}

func equal(what, got, want string) error {
	if got != want {
		return fmt.Errorf("its %s is %q, not %q", what, got, want)
	}
	return nil
}

func sufficientStatistics(run *store.Run, _ string) error {
	if run.Plan != nil {
		for _, choice := range run.Plan.Choices {
			if choice.Topic == "likelihood" {
				return equal("likelihood", choice.Value, "sufficient statistics")
			}
		}
	}
	return errors.New("it records no choice of its likelihood")
}

func subsampled(run *store.Run, _ string) error {
	if run.SubsampleOf == 0 {
		return errors.New("it uses all rows")
	}
	return nil
}

// keeps checks that a run has an input file.
func keeps(name string) check {
	return func(run *store.Run, _ string) error {
		if !slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == name }) {
			return fmt.Errorf("it has no %s", name)
		}
		return nil
	}
}

// mapWith checks for an array of the stored transport map that identifies its kind.
func mapWith(array string) check {
	return func(_ *store.Run, dir string) error {
		stored, err := os.ReadFile(filepath.Join(dir, store.TransportFile))
		if err != nil {
			return err
		}
		if !strings.Contains(string(stored), `"map:`+array+`"`) {
			return fmt.Errorf("its transport map has no array %s", array)
		}
		return nil
	}
}
