package autoscale

import (
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/provision/kube"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Polling intervals.
const (
	pollInterval     = time.Second      // between checks of the demand
	idlePollInterval = 15 * time.Second // between checks of idle Deployments, which may have been edited
)

// Scaler sets the replica counts of a namespace's worker Deployments.
type Scaler struct {
	selector string // label selector
	api      *kube.Client
	log      *slog.Logger

	history  history
	lastPass time.Time
	idle     bool // the last pass found nothing to do

	mu     sync.Mutex // guards coming
	coming string
}

// New returns a scaler for the Deployments that match a label selector and have a drey/max annotation.
func New(selector string, api *kube.Client, log *slog.Logger) *Scaler {
	return &Scaler{selector: selector, api: api, log: log, coming: initialStatus}
}

// initialStatus is reported for a run that has just arrived.
const initialStatus = "requesting workers from Kubernetes"

// Coming describes the workers being started for waiting runs, and what any stuck ones are waiting for. It returns ""
// if there are none.
func (s *Scaler) Coming() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.coming
}

// Run scales the Deployments while this coordinator leads, until ctx ends. A repeated error is logged once.
func (s *Scaler) Run(ctx context.Context, work func() (work []Work, leads bool)) {
	said := ""
	for {
		var err error
		if now, leads := work(); leads {
			err = s.reconcile(ctx, now, time.Now())
		} else {
			s.history = nil // another coordinator is scaling, and may see higher demand
		}
		switch {
		case err == nil:
			said = ""
		case ctx.Err() == nil && err.Error() != said:
			said = err.Error()
			s.log.Warn("failed to scale workers", "reason", said)
		}
		if concurrent.Sleep(ctx, pollInterval) != nil {
			return
		}
	}
}

// reconcile sets each Deployment to the number of workers it needs now.
func (s *Scaler) reconcile(ctx context.Context, work []Work, now time.Time) error {
	if len(work) == 0 {
		s.setStatus(initialStatus)
	}
	if len(work) == 0 && s.idle && now.Sub(s.lastPass) < idlePollInterval {
		return nil
	}
	if s.history == nil {
		s.history = history{}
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
	s.lastPass, s.idle = now, true
	missing, wanted := 0, 0
	for i, n := range desiredReplicas(groups, work) {
		g := &groups[i]
		want := min(g.max, s.history.stabilise(g, n, now))
		wanted, missing = wanted+want, missing+max(0, want-g.ready)
		s.idle = s.idle && want == g.min
		if want == g.replicas {
			continue
		}
		if err := s.api.Merge(ctx, kube.Apps, "deployments/"+g.name+"/scale", scalePatch(want)); err != nil {
			return err
		}
		s.log.Info("scaled workers", "deployment", g.name, "from", g.replicas, "to", want, "needed", n)
	}
	if len(work) == 0 {
		return nil
	}
	if missing == 0 {
		s.setStatus("")
		return nil
	}
	return s.explain(ctx, missing, wanted)
}

// scalePatch returns the patch for a Deployment's scale subresource.
func scalePatch(replicas int) any {
	return map[string]any{"spec": map[string]any{"replicas": replicas}}
}

// explain records why the requested workers are not ready.
func (s *Scaler) explain(ctx context.Context, missing, wanted int) error {
	var list kube.Pods
	if err := s.api.Get(ctx, kube.Core, "pods?fieldSelector=status.phase%3DPending&labelSelector="+url.QueryEscape(s.selector), &list); err != nil {
		return err
	}
	text := fmt.Sprintf("Kubernetes is starting workers: %d of %d are ready", wanted-missing, wanted)
	if why := list.Waiting(); why != "" {
		text += "; " + why
	}
	s.setStatus(text)
	return nil
}

func (s *Scaler) setStatus(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.coming = text
}
