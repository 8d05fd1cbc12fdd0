package kube

// This file says why pods are not running, in the words of their status. The fields are those of PodStatus in Kubernetes'
// API reference (core/v1).

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/text/screen"
)

// DeviceResources names the devices of XLA's platforms, as the chart requests them.
var DeviceResources = map[string]string{"cuda": "nvidia.com/gpu", "tpu": "google.com/tpu"}

// Pods is a pod list.
type Pods struct {
	Items []Pod `json:"items"`
}

// Pod is reduced to the fields that place it, and that explain why it does not run.
type Pod struct {
	Metadata struct {
		Name    string            `json:"name"`
		Labels  map[string]string `json:"labels"`
		Created time.Time         `json:"creationTimestamp"`
		Deleted time.Time         `json:"deletionTimestamp"`
	} `json:"metadata"`
	Spec struct {
		Node  string `json:"nodeName"`
		Gates []struct {
			Name string `json:"name"`
		} `json:"schedulingGates"`
	} `json:"spec"`
	Status struct {
		Phase          string      `json:"phase"`
		Reason         string      `json:"reason"`
		Message        string      `json:"message"`
		Conditions     Conditions  `json:"conditions"`
		InitContainers []container `json:"initContainerStatuses"`
		Containers     []container `json:"containerStatuses"`
	} `json:"status"`
}

type container struct {
	State containerState `json:"state"`
	Last  containerState `json:"lastState"`
}

type containerState struct {
	Waiting    *Condition   `json:"waiting"`
	Terminated *termination `json:"terminated"`
}

type termination struct {
	Reason   string    `json:"reason"`
	Message  string    `json:"message"`
	ExitCode int       `json:"exitCode"`
	Finished time.Time `json:"finishedAt"`
}

// Condition is a condition of a pod or of a Deployment.
type Condition struct {
	Type    string    `json:"type"`
	Status  string    `json:"status"`
	Reason  string    `json:"reason"`
	Message string    `json:"message"`
	Since   time.Time `json:"lastTransitionTime"`
}

// Conditions are all conditions of an object.
type Conditions []Condition

// Get returns the condition of a type, or the zero value.
func (all Conditions) Get(kind string) Condition {
	if i := slices.IndexFunc(all, func(c Condition) bool { return c.Type == kind }); i >= 0 {
		return all[i]
	}
	return Condition{}
}

// A Reason says why a pod is not running, or was lately killed.
type Reason struct {
	Pod, Node string
	Code      string // Kubernetes' own, such as CrashLoopBackOff
	Detail    string
	// Starting says that nothing is known to be wrong: the pod's status shows nothing, or its node is on its way.
	Starting bool
}

// unschedulable is the code of a pod for which no node has room.
const unschedulable = "Unschedulable"

// NeedsEvents reports whether events can change a reason that was found without them.
func (r Reason) NeedsEvents() bool { return r.Starting || r.Code == unschedulable }

const (
	// recent is how long a kill or an eviction is reported after its pod runs again. It outlasts the leases that were lost.
	recent = 2 * time.Minute
	// probeGrace is the age below which a pod's failed probes are a part of any start.
	probeGrace = 30 * time.Second
	// maxDetail bounds a quotation in bytes, so that several fit in a run's notice.
	maxDetail = 400
)

// HasEnded reports whether the pod is being deleted, or will never run again.
func (p *Pod) HasEnded() bool {
	return !p.Metadata.Deleted.IsZero() || p.Status.Phase == "Failed" || p.Status.Phase == "Succeeded"
}

// Reason returns why the pod is not running at a time, or false if there is nothing to say. events may be empty.
func (p *Pod) Reason(now time.Time, events Events) (Reason, bool) {
	r := p.reason(now)
	switch {
	case r.Starting:
		if e := p.lastWarning(now, events); e != nil {
			r = Reason{Code: e.Reason, Detail: e.Message}
		}
	case r.Code == unschedulable:
		r = cmp.Or(p.scaleUp(now, events), r)
	}
	r.Pod, r.Node = p.Metadata.Name, p.Spec.Node
	return r, r.Code != ""
}

func (p *Pod) reason(now time.Time) Reason {
	if p.HasEnded() {
		return p.disruption(now)
	}
	switch c := p.Status.Conditions.Get("PodScheduled"); {
	case len(p.Spec.Gates) > 0:
		var names []string
		for _, g := range p.Spec.Gates {
			names = append(names, g.Name)
		}
		return Reason{Code: "SchedulingGated", Detail: "it waits for the gate " + strings.Join(names, ", ")}
	case c.Reason != "":
		why, _, _ := strings.Cut(c.Message, " preemption: ") // the rest is about other pods
		return Reason{Code: c.Reason, Detail: why}
	}
	var starting Reason
	for _, c := range slices.Concat(p.Status.InitContainers, p.Status.Containers) {
		waiting, last := c.State.Waiting, cmp.Or(c.State.Terminated, c.Last.Terminated)
		switch {
		case waiting != nil && (waiting.Reason == "ContainerCreating" || waiting.Reason == "PodInitializing"):
			starting = Reason{Code: waiting.Reason, Starting: true}
		case waiting != nil && waiting.Reason == "CrashLoopBackOff" && last != nil:
			return Reason{Code: waiting.Reason, Detail: last.Reason + ", " + last.describe()}
		case waiting != nil:
			return Reason{Code: waiting.Reason, Detail: waiting.Message}
		case last != nil && last.ExitCode != 0 && isRecent(last.Finished, now):
			return Reason{Code: cmp.Or(last.Reason, "Error"), Detail: last.describe()}
		}
	}
	ready := p.Status.Conditions.Get("Ready")
	switch {
	case starting.Starting:
		return starting
	case p.Status.Phase == "Pending":
		return Reason{Code: p.Status.Phase, Starting: true}
	case ready.Status == "False":
		return Reason{Code: cmp.Or(ready.Reason, "NotReady"), Starting: true}
	}
	return Reason{}
}

// disruption returns why a pod was lately evicted, preempted or rejected by its node. Failed pods stay listed for days.
func (p *Pod) disruption(now time.Time) Reason {
	latest := p.Metadata.Created
	for _, c := range p.Status.Conditions {
		if c.Since.After(latest) {
			latest = c.Since
		}
	}
	switch target := p.Status.Conditions.Get("DisruptionTarget"); {
	case !isRecent(latest, now):
	case p.Status.Reason != "":
		return Reason{Code: p.Status.Reason, Detail: p.Status.Message}
	case target.Status == "True":
		return Reason{Code: target.Reason, Detail: target.Message}
	}
	return Reason{}
}

func isRecent(t, now time.Time) bool { return t.IsZero() || now.Sub(t) < recent }

// describe gives the exit status, and the error with which the process ended.
func (t *termination) describe() string {
	text := fmt.Sprintf("exit status %d", t.ExitCode)
	if words := lastWords(t.Message); words != "" && t.Reason != "OOMKilled" { // a killed process has none
		text += ": " + words
	}
	return text
}

// lastWords returns the error in a termination message, which is the end of the container's log.
func lastWords(message string) string {
	lines := strings.Split(strings.TrimSpace(message), "\n")
	for i, line := range slices.Backward(lines) {
		switch first, _, _ := strings.Cut(line, ": "); first {
		case "drey":
			return strings.Join(lines[i:], " ")
		case "panic", "fatal error": // stacks follow
			return line
		}
	}
	return lines[len(lines)-1]
}

// Quote returns a text from Kubernetes as one short line without control characters.
func Quote(text string) string {
	text = screen.Printable(strings.Join(strings.Fields(text), " "))
	if len(text) > maxDetail {
		return strings.ToValidUTF8(text[:maxDetail], "") + "…"
	}
	return strings.TrimRight(text, ":. ")
}

// Describe quotes one pod for each of the codes of some reasons. Those that are only starting come last.
func Describe(reasons []Reason) string {
	var stuck, starting []string
	count := map[string]int{}
	for _, r := range reasons {
		count[r.Code]++
	}
	for _, r := range reasons {
		n := count[r.Code]
		if n == 0 {
			continue
		}
		delete(count, r.Code)
		text := "pod " + Quote(r.Pod)
		if r.Node != "" {
			text += " on node " + Quote(r.Node)
		}
		if n > 1 {
			text += fmt.Sprintf(" (and %d more)", n-1)
		}
		text += ": " + Quote(r.Code)
		if detail := Quote(r.Detail); detail != "" {
			text += ": " + detail
		}
		if r.Starting {
			starting = append(starting, text)
		} else {
			stuck = append(stuck, text)
		}
	}
	return strings.Join(append(stuck, starting...), "; ")
}

// Waiting describes the pods that something keeps from running, or whose node is on its way. It returns "" if there are none.
// It calls events only if a pod has no node.
func (all *Pods) Waiting(events func() Events) string {
	events = sync.OnceValue(events)
	var reasons []Reason
	for i := range all.Items {
		p := &all.Items[i]
		r, ok := p.Reason(time.Now(), Events{})
		if !ok || r.Starting {
			continue
		}
		if r.NeedsEvents() {
			r, _ = p.Reason(time.Now(), events())
		}
		reasons = append(reasons, r)
	}
	return Describe(reasons)
}
