package main

// This file decides which steps of the release test to run, and whether it has passed.

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// release is one call of the release test.
type release struct {
	steps  []step
	group  string        // "" for all
	budget time.Duration // 0 for no limit
}

// A status is a step with its last result.
type status struct {
	step
	last    record
	current bool // the result is of today's inputs
}

func (s status) passed() bool { return s.current && !s.last.Failed }

func (r release) run(w io.Writer) error {
	start := time.Now()
	steps, err := r.selected()
	if err != nil {
		return err
	}
	before, err := statuses(steps)
	if err != nil {
		return err
	}
	due := r.due(before)
	// A step that has started runs to its end, so one is started only if its last duration still fits.
	fits := func(s step) bool {
		return r.budget == 0 || time.Since(start)+loadRecord(s.command).Elapsed < r.budget
	}
	problems := make([]error, len(due))
	schedule(w, due, fits, func(i int, say func(string)) { problems[i] = runAndRecord(due[i], say) })
	after, err := statuses(steps)
	if err := errors.Join(append(problems, err)...); err != nil {
		return err
	}
	printStatuses(w, after, time.Since(start))
	return r.verdict(w, after)
}

// selected returns the steps of the group.
func (r release) selected() ([]step, error) {
	var steps []step
	var groups []string
	for _, s := range r.steps {
		groups = append(groups, s.group)
		if r.group == "" || s.group == r.group {
			steps = append(steps, s)
		}
	}
	if len(steps) == 0 {
		return nil, fmt.Errorf("no steps in the group %q: choose from %s", r.group, strings.Join(slices.Compact(groups), ", "))
	}
	return steps, nil
}

func statuses(steps []step) ([]status, error) {
	c, err := readCheckout()
	if err != nil {
		return nil, err
	}
	var all []status
	for _, s := range steps {
		digest, err := c.digest(s)
		if err != nil {
			return nil, err
		}
		last := loadRecord(s.command)
		all = append(all, status{step: s, last: last, current: last.Inputs == digest})
	}
	return all, nil
}

// currentResults returns the results that are of today's inputs.
func currentResults(all []status) []result {
	var results []result
	for _, s := range all {
		if s.current {
			results = append(results, s.last.result)
		}
	}
	return results
}

// due returns the steps to run, in order.
func (r release) due(all []status) []step {
	chosen := slices.DeleteFunc(slices.Clone(all), status.passed)
	if len(chosen) == 0 && r.group == "" {
		// Only tests that no step ran can still fail the release. What they need may have been installed since.
		ran := testsRun(currentResults(all))
		chosen = slices.DeleteFunc(slices.Clone(all), func(s status) bool { return len(s.last.missing(ran)) == 0 })
	}
	// By the last attempt, not the last pass: a step that keeps failing must not take all the time.
	if r.budget > 0 {
		slices.SortStableFunc(chosen, func(a, b status) int { return a.last.Ended.Compare(b.last.Ended) })
	}
	var steps []step
	for _, s := range chosen {
		steps = append(steps, s.step)
	}
	return steps
}

// runAndRecord runs a step and keeps its result. The step's own failure is part of that result, and no error.
func runAndRecord(s step, say func(string)) error {
	commit, inputs, err := identify(s)
	if err != nil {
		return err
	}
	r := record{result: runStep(s.command, say), Commit: commit, Ended: time.Now()}
	if _, afterwards, err := identify(s); err != nil {
		return err
	} else if afterwards == inputs {
		r.Inputs = inputs
	} else {
		say("ci: the step's inputs changed while it ran, so it must run again: see git status")
	}
	return r.save()
}

// identify returns the present commit, and the digest of a step's inputs.
func identify(s step) (commit, inputs string, err error) {
	c, err := readCheckout()
	if err != nil {
		return "", "", err
	}
	inputs, err = c.digest(s)
	return c.commit, inputs, err
}

// verdict returns an error if a step failed, or if a call without a time limit leaves anything untested.
func (r release) verdict(w io.Writer, all []status) error {
	results := currentResults(all)
	stale := len(all) - len(results)
	missing := 0
	if stale == 0 { // otherwise a stale step may run them
		missing = printNeverRun(w, results)
	}
	if err := failures(results); err != nil {
		return err
	}
	switch {
	case stale > 0 && r.budget > 0:
		fmt.Fprintf(w, "ci: the release test is not complete: %d of %d steps are stale\n", stale, len(all))
	case stale > 0:
		return fmt.Errorf("%d of %d steps are stale, since their inputs have changed: run the same command again", stale, len(all))
	case missing > 0 && r.group == "": // otherwise another group may run them
		return fmt.Errorf("tests that were never run: %d; install what they need", missing)
	}
	return nil
}
