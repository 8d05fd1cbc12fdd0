package kube

import (
	"slices"
	"strconv"
	"strings"
)

// Pods is a pod list, reduced to the fields that explain why pods do not start.
type Pods struct {
	Items []pod `json:"items"`
}

type pod struct {
	Status struct {
		Conditions []condition `json:"conditions"`
		Containers []struct {
			State struct {
				Waiting *condition `json:"waiting"`
			} `json:"state"`
		} `json:"containerStatuses"`
	} `json:"status"`
}

type condition struct {
	Type    string `json:"type"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// Waiting describes what slow-starting pods are waiting for: a node, a volume or an image. It returns "" if there are
// none.
func (all *Pods) Waiting() string {
	reasons := map[string]int{}
	for _, p := range all.Items {
		for _, c := range p.Status.Conditions {
			if c.Type == "PodScheduled" && c.Reason == "Unschedulable" {
				why, _, _ := strings.Cut(c.Message, ". ") // the rest is about preempting other pods
				reasons["for a node: "+why]++
			}
		}
		for _, c := range p.Status.Containers {
			if w := c.State.Waiting; w != nil && w.Reason != "ContainerCreating" && w.Reason != "PodInitializing" {
				reasons["in "+w.Reason+": "+w.Message]++
			}
		}
	}
	var out []string
	for reason, n := range reasons {
		who := strconv.Itoa(n) + " wait "
		if n == 1 {
			who = "one waits "
		}
		out = append(out, who+strings.TrimRight(reason, ": ."))
	}
	slices.Sort(out)
	return strings.Join(out, "; ")
}
