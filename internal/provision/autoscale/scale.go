package autoscale

import (
	"context"
	"log/slog"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/provision/kube"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Polling intervals.
const (
	pollInterval     = time.Second      // between checks of the demand
	podPollInterval  = 5 * time.Second  // between lists of pods while all are ready, to notice one that was killed
	idlePollInterval = 15 * time.Second // between checks of idle Deployments, which may have been edited
)

// Scaler sets the replica counts of a namespace's worker Deployments.
type Scaler struct {
	selector string // label selector
	api      *kube.Client
	log      *slog.Logger

	history    history
	lastPass   time.Time
	idle       bool // the last pass found nothing to do
	pods       kube.Pods
	podsListed time.Time

	listMu sync.Mutex // guards the two fields below, and is held while Groups renews them
	groups []feature.Group
	listed time.Time

	mu       sync.Mutex // guards the fields below
	statuses []status   // by group; nil while there is no work
	failure  error      // of the last pass
}

// New returns a scaler for the Deployments that match a label selector and have a drey/max annotation.
func New(selector string, api *kube.Client, log *slog.Logger) *Scaler {
	return &Scaler{selector: selector, api: api, log: log}
}

// Groups returns a group for each Deployment that may have workers. A run keeps the group that it is given, so an old list is
// renewed first. If Kubernetes does not answer at once, it returns the last list, or nil.
func (s *Scaler) Groups(ctx context.Context) []feature.Group {
	s.listMu.Lock()
	defer s.listMu.Unlock()
	if time.Since(s.listed) > 2*pollInterval {
		ctx, cancel := context.WithTimeout(ctx, pollInterval)
		defer cancel()
		if groups, err := s.list(ctx); err == nil {
			s.groups = summarise(groups)
		}
		s.listed = time.Now()
	}
	return s.groups
}

func summarise(groups []group) (out []feature.Group) {
	for _, g := range groups {
		if g.max > 0 {
			out = append(out, feature.Group{Engine: g.engine, Slots: g.max * g.slots, Memory: g.memory})
		}
	}
	return out
}

// list reads the Deployments that the scaler controls.
func (s *Scaler) list(ctx context.Context) (groups []group, _ error) {
	var list deployments
	if err := s.api.Get(ctx, kube.Apps, "deployments?labelSelector="+url.QueryEscape(s.selector), &list); err != nil {
		return nil, err
	}
	for i := range list.Items {
		g, ok, err := list.Items[i].group()
		if err != nil {
			return nil, err
		}
		if ok {
			groups = append(groups, g)
		}
	}
	return groups, nil
}

// Run scales the Deployments while this coordinator leads, until ctx ends. A repeated error is logged once.
func (s *Scaler) Run(ctx context.Context, load func(context.Context) (now Load, leads bool)) {
	said := ""
	for {
		var err error
		if now, leads := load(ctx); leads {
			err = s.reconcile(ctx, &now, time.Now())
		} else {
			s.history = nil // another coordinator is scaling, and may see higher demand
		}
		s.mu.Lock()
		s.failure = err
		s.mu.Unlock()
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
func (s *Scaler) reconcile(ctx context.Context, load *Load, now time.Time) error {
	hasWork := len(load.Work) > 0
	if !hasWork {
		s.setStatuses(nil)
	}
	if !hasWork && s.idle && now.Sub(s.lastPass) < idlePollInterval {
		return nil
	}
	groups, err := s.list(ctx)
	if err != nil {
		return err
	}
	s.listMu.Lock()
	s.groups, s.listed = summarise(groups), time.Now()
	s.listMu.Unlock()
	if s.history == nil {
		s.history = history{}
		for i := 0; i < len(groups) && hasWork; i++ { // the last leader may have had reasons for these workers
			s.history.stabilise(&groups[i], groups[i].replicas, now)
		}
	}
	s.lastPass, s.idle = now, true
	wants := make([]int, len(groups))
	for i, need := range desiredReplicas(groups, load.Work) {
		if wants[i], err = s.scale(ctx, &groups[i], load, need); err != nil {
			return err
		}
		s.idle = s.idle && wants[i] == groups[i].min
	}
	if !hasWork {
		return nil
	}
	statuses := make([]status, len(groups))
	for i := range groups {
		g := &groups[i]
		statuses[i].engine = g.engine
		if !slices.ContainsFunc(load.Work, g.canRun) {
			if g.max > 0 {
				statuses[i].text = initialStatus
			}
			continue
		}
		pods, err := s.podsOf(ctx, g, g.ready < wants[i])
		if err != nil {
			return err
		}
		statuses[i] = s.explain(ctx, g, pods, wants[i])
	}
	s.setStatuses(statuses)
	return nil
}

// scale resizes a group that needs a number of workers now, and returns its new size.
func (s *Scaler) scale(ctx context.Context, g *group, load *Load, need int) (int, error) {
	want := min(g.max, s.history.stabilise(g, need, s.lastPass))
	if want < g.replicas && len(load.Summing) > 0 {
		pods, err := s.podsOf(ctx, g, true)
		if err != nil {
			return 0, err
		}
		// Kubernetes chooses which pods to delete, so the group keeps them all. Only a lower drey/max overrides that.
		if slices.ContainsFunc(pods, func(p kube.Pod) bool { return slices.Contains(load.Summing, p.Metadata.Name) }) {
			want = min(g.replicas, g.max)
		}
	}
	if want == g.replicas {
		return want, nil
	}
	if err := s.api.Merge(ctx, kube.Apps, "deployments/"+g.name+"/scale", scalePatch(want)); err != nil {
		return 0, err
	}
	s.log.Info("scaled workers", "deployment", g.name, "from", g.replicas, "to", want, "needed", need)
	return want, nil
}

// scalePatch returns the patch for a Deployment's scale subresource.
func scalePatch(replicas int) any {
	return map[string]any{"spec": map[string]any{"replicas": replicas}}
}

// podsOf returns a group's pods: as of this pass if fresh is true, and otherwise as of the last few seconds.
func (s *Scaler) podsOf(ctx context.Context, g *group, fresh bool) ([]kube.Pod, error) {
	if age := s.lastPass.Sub(s.podsListed); age >= podPollInterval || (fresh && age != 0) {
		var pods kube.Pods
		if err := s.api.Get(ctx, kube.Core, "pods?labelSelector="+url.QueryEscape(s.selector), &pods); err != nil {
			return nil, err
		}
		s.pods, s.podsListed = pods, s.lastPass
	}
	return slices.DeleteFunc(slices.Clone(s.pods.Items), func(p kube.Pod) bool {
		for key, value := range g.labels {
			if p.Metadata.Labels[key] != value {
				return true
			}
		}
		return false
	}), nil
}

func (s *Scaler) setStatuses(statuses []status) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.statuses = statuses
}
