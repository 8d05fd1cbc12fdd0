package check

// This file attributes a log density to its sites, for front ends that don't record lines.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/meter"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// attributeToSites gives each instruction to the first site whose log density needs it.
func attributeToSites(b *model.Bundle) (*meter.Attribution, error) {
	sites := b.SiteLogDensity
	first := map[*tensor.Node]int{}
	f, err := tensor.Trace("sites", sites.Float, sites.In, func(in []tensor.Value) []tensor.Value {
		total := tensor.In(in[0], 0.0)
		for i, v := range sites.ApplyWith(nil, in...) {
			total = total.Add(v.Sum().Convert(sites.Float))
			first[total.Node()] = i
		}
		return []tensor.Value{total}
	})
	if err != nil {
		return nil, err
	}
	for _, n := range slices.Backward(f.Body.Nodes) {
		site, needed := first[n]
		if !needed {
			continue
		}
		for _, v := range n.Inputs() {
			if other, seen := first[v.Node()]; !seen || site < other {
				first[v.Node()] = site
			}
		}
		meter.Walk(n, func(inner *tensor.Node) bool {
			first[inner] = site
			return true
		})
	}
	var labels []string
	for _, out := range sites.Out {
		label := "site " + out.Name
		if place := b.Places[out.Name]; place != "" {
			label += " (" + place + ")"
		}
		labels = append(labels, label)
	}
	return &meter.Attribution{
		Density: f,
		Labels:  labels,
		Shares:  func(n *tensor.Node) meter.Shares { return meter.Shares{labels[first[n]]: 1} },
		Origins: func(n *tensor.Node) []string { return []string{labels[first[n]]} },
	}, nil
}
