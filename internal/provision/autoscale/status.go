package autoscale

// This file tells the runs that wait what Kubernetes says about their workers.

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/provision/kube"
)

// status describes the workers that a group lacks.
type status struct {
	engine string
	text   string // "" if it lacks none
	stuck  bool   // Kubernetes reports more than an ordinary start
}

// initialStatus is reported for a run that has just arrived.
const initialStatus = "requesting workers from Kubernetes"

// Coming describes the workers of an engine, or of any if it is "", that are being started. It returns "" if there are none.
// stuck says that the text quotes an obstacle or a failure.
func (s *Scaler) Coming(engine string) (text string, stuck bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.failure != nil:
		return "failed to scale workers: " + kube.Quote(s.failure.Error()), true
	case s.statuses == nil:
		return initialStatus, false
	}
	var texts []string
	for _, x := range s.statuses {
		if x.text != "" && (engine == "" || feature.Group{Engine: x.engine}.Serves(engine)) {
			texts = append(texts, x.text)
			stuck = stuck || x.stuck
		}
	}
	if len(texts) > 1 { // the first group with room takes the work
		texts = slices.DeleteFunc(texts, func(text string) bool { return text == initialStatus })
		if len(texts) == 0 {
			return initialStatus, false
		}
	}
	return strings.Join(texts, "; "), stuck
}

// explain returns the status of a group that is to have a number of workers.
func (s *Scaler) explain(ctx context.Context, g *group, pods []kube.Pod, want int) status {
	reasons := reasonsOf(pods, s.lastPass, kube.Events{})
	if slices.ContainsFunc(reasons, kube.Reason.NeedsEvents) {
		var events kube.Events
		if s.api.Get(ctx, kube.Core, kube.PodEvents, &events) == nil { // the Role of an older chart forbids it
			reasons = reasonsOf(pods, s.lastPass, events)
		}
	}
	out := status{engine: g.engine, stuck: slices.ContainsFunc(reasons, func(r kube.Reason) bool { return !r.Starting })}
	var parts []string
	if g.ready < want {
		parts = append(parts, fmt.Sprintf("Kubernetes is starting workers: %d of %d are ready", g.ready, want))
		if g.failure != "" {
			parts = append(parts, "deployment "+g.name+": "+g.failure)
			out.stuck = true
		}
	}
	if len(reasons) > 0 && (g.ready < want || out.stuck) {
		parts = append(parts, kube.Describe(reasons))
	}
	out.text = strings.Join(parts, "; ")
	return out
}

func reasonsOf(pods []kube.Pod, now time.Time, events kube.Events) (reasons []kube.Reason) {
	for i := range pods {
		if r, ok := pods[i].Reason(now, events); ok {
			reasons = append(reasons, r)
		}
	}
	return reasons
}
