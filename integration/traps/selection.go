package main

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// This file chooses the cells of a table.

// selected returns the items with a label that one of the comma-separated regular expressions matches whole. Each
// expression must match an item.
func selected[T any](items []T, patterns string, labels func(T) []string) (out []T, _ error) {
	chosen := make([]bool, len(items))
	for pattern := range strings.SplitSeq(strings.ReplaceAll(patterns, ", ", `\x2c `), ",") { // as in the kind "healthy, large"
		whole, err := regexp.Compile("^(" + pattern + ")$")
		if err != nil {
			return nil, err
		}
		found := false
		for i, item := range items {
			if slices.ContainsFunc(labels(item), whole.MatchString) {
				chosen[i], found = true, true
			}
		}
		if !found {
			names := generate(len(items), func(i int) string { return labels(items[i])[0] })
			return nil, fmt.Errorf("%q matches none of %s", pattern, strings.Join(names, " "))
		}
	}
	for i, item := range items {
		if chosen[i] {
			out = append(out, item)
		}
	}
	return out, nil
}

// labels returns the words that select a target, its name first.
func (t target) labels() []string {
	labels := []string{t.name, string(t.kind), "all"}
	if !t.kind.isHealthy() {
		labels = append(labels, "traps")
	}
	if t.simulate != nil {
		return append(labels, "simulated")
	}
	return append(labels, "fixed")
}

// matching returns the targets that the flag -models selects.
func matching(patterns string) ([]target, error) {
	targets, err := allTargets()
	if err != nil {
		return nil, err
	}
	if strings.Contains(patterns, string(tuned)) {
		targets = append(targets, bimodalTargets(tuned, tunedModels)...)
	}
	if strings.Contains(patterns, string(reserved)) {
		targets = append(targets, bimodalTargets(reserved, reservedModels)...)
	}
	if strings.Contains(patterns, string(ordinary)) {
		targets = append(targets, bimodalTargets(ordinary, ordinaryModels)...)
	}
	if strings.Contains(patterns, string(natural)) {
		targets = append(targets, naturalTargets()...)
	}
	return selected(targets, patterns, target.labels)
}

// selectCells returns the empty cells that the flags -models and -routes select.
func selectCells(models, ways string) (cells []*cell, _ error) {
	targets, err := matching(models)
	if err != nil {
		return nil, fmt.Errorf("-models: %w", err)
	}
	for _, t := range targets {
		own, err := selected(routes, cmp.Or(ways, t.routes, byDefault), func(r route) []string { return []string{r.name, "all"} })
		if err != nil {
			return nil, fmt.Errorf("-routes: %w", err)
		}
		for _, r := range own {
			cells = append(cells, &cell{target: t, route: r})
		}
	}
	return cells, nil
}

// covering returns a random sample with so many cells of each target. The routes are dealt out in turn, so that all
// have equally many cells, give or take one.
func covering(cells []*cell, each int, seed uint64) (out []*cell) {
	r := rand.New(rand.NewPCG(seed, 0))
	targets := groupBy(cells, func(c *cell) string { return c.target.name })
	start := r.IntN(len(routes))
	for i, turn := range r.Perm(len(targets)) {
		own := targets[i].cells
		for k := range min(each, len(own)) {
			out = append(out, own[(start+turn*each+k)%len(own)])
		}
	}
	return out
}
