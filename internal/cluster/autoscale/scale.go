package autoscale

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/kube"
)

// Times between two looks.
const (
	lookTime = time.Second      // at the work
	idleTime = 15 * time.Second // at Deployments that have no work and nothing to do: somebody may have changed them
)

// Scaler sets how many workers the Deployments of a namespace have.
type Scaler struct {
	selector string // of labels
	api      *kube.Client
	log      *slog.Logger

	memory memory
	looked time.Time
	idle   bool // nothing was to do when it last looked

	mu     sync.Mutex // guards coming
	coming string
}

// New returns a scaler for the Deployments that a selector of labels chooses, of those with an annotation drey/max.
func New(selector string, api *kube.Client, log *slog.Logger) *Scaler {
	return &Scaler{selector: selector, api: api, log: log, coming: soon}
}

// soon is what a run is told that has just come.
const soon = "Kubernetes is asked for workers"

// Coming says what workers are on their way to runs that wait, and what those wait for that don't start; "" where none are.
func (s *Scaler) Coming() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.coming
}

// Run scales until ctx ends, while this coordinator leads. What Kubernetes refuses is logged once.
func (s *Scaler) Run(ctx context.Context, work func() (work []Work, leads bool)) {
	said := ""
	for {
		var err error
		if now, leads := work(); leads {
			err = s.look(ctx, now, time.Now())
		} else {
			s.memory = nil // another one decides, and may see more
		}
		switch {
		case err == nil:
			said = ""
		case ctx.Err() == nil && err.Error() != said:
			said = err.Error()
			s.log.Warn("the number of workers is not set", "reason", said)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(lookTime):
		}
	}
}

// look sets how many workers there are to be now.
func (s *Scaler) look(ctx context.Context, work []Work, now time.Time) error {
	if len(work) == 0 {
		s.tell(soon)
	}
	if len(work) == 0 && s.idle && now.Sub(s.looked) < idleTime {
		return nil
	}
	if s.memory == nil {
		s.memory = memory{}
	}
	var list deployments
	if err := s.api.Get(ctx, kube.Apps, "deployments?labelSelector="+url.QueryEscape(s.selector), &list); err != nil {
		return err
	}
	var groups []group
	for i := range list.Items {
		g, ok, err := list.Items[i].group()
		if err != nil {
			return err
		}
		if ok {
			groups = append(groups, g)
		}
	}
	s.looked, s.idle = now, true
	missing, wanted := 0, 0
	for i, n := range needs(groups, work) {
		g := &groups[i]
		want := min(g.max, s.memory.recent(g, n, now))
		wanted, missing = wanted+want, missing+max(0, want-g.ready)
		s.idle = s.idle && want == g.min
		if want == g.now {
			continue
		}
		if err := s.api.Merge(ctx, kube.Apps, "deployments/"+g.name+"/scale", scaled(want)); err != nil {
			return err
		}
		s.log.Info("scaled workers", "deployment", g.name, "from", g.now, "to", want, "needed", n)
	}
	if len(work) == 0 {
		return nil
	}
	if missing == 0 {
		s.tell("")
		return nil
	}
	return s.explain(ctx, missing, wanted)
}

// scaled is what changes in a Deployment's scale.
func scaled(replicas int) any { return map[string]any{"spec": map[string]any{"replicas": replicas}} }

// explain notes why workers that are wanted are not there.
func (s *Scaler) explain(ctx context.Context, missing, wanted int) error {
	var list kube.Pods
	if err := s.api.Get(ctx, kube.Core, "pods?fieldSelector=status.phase%3DPending&labelSelector="+url.QueryEscape(s.selector), &list); err != nil {
		return err
	}
	text := fmt.Sprintf("Kubernetes starts workers: %d of %d are there", wanted-missing, wanted)
	if why := list.Waiting(); why != "" {
		text += "; " + why
	}
	s.tell(text)
	return nil
}

func (s *Scaler) tell(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.coming = text
}
