package request

// This file stores a run's configuration, and what the submitter has learned of the cluster.

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// Settings are the fields of plan.Config that a user decides.
type Settings struct {
	Values    map[string]string `json:"values"` // as from settings.Settings.Texts
	Seed      uint64            `json:"seed"`
	SeedDrawn bool              `json:"seed_drawn,omitempty"` // by the submitter, since the user gave none

	WarmupGiven   bool `json:"warmup_given,omitempty"`
	WarmupIsLimit bool `json:"warmup_is_limit,omitempty"`
	AutoChains    bool `json:"auto_chains,omitempty"`
	ChainsGiven   bool `json:"chains_given,omitempty"`
	DrawsGiven    bool `json:"draws_given,omitempty"`
	Funnel        bool `json:"funnel,omitempty"`
	// Threads are the submitter's, so that the plan does not depend on the planner's.
	Threads int `json:"threads"`

	StopRHat store.Float   `json:"stop_rhat,omitempty"`
	StopESS  store.Float   `json:"stop_ess,omitempty"`
	MaxTime  time.Duration `json:"max_time_ns,omitempty"`

	Like              string   `json:"like,omitempty"`
	Init              Document `json:"init,omitzero"`
	InverseMassMatrix Document `json:"inverse_mass_matrix,omitzero"`
	Transport         Document `json:"transport,omitzero"`
	Map               Document `json:"map,omitzero"`
}

// Document is a settings.Document.
type Document struct {
	Text Part   `json:"text"`
	File string `json:"file,omitempty"`
}

func (s *Settings) checkNames() error {
	for _, name := range slices.Sorted(maps.Keys(s.Values)) {
		if settings.Lookup(name) == nil {
			return fmt.Errorf("unknown setting %q", name)
		}
	}
	return nil
}

// documents pairs the stored documents with those of a configuration.
func (s *Settings) documents(c *plan.Config) map[*Document]*plan.Document {
	return map[*Document]*plan.Document{
		&s.Init:              &c.Init,
		&s.InverseMassMatrix: &c.InverseMassMatrix,
		&s.Transport:         &c.Transport,
		&s.Map:               &c.Map,
	}
}

// SetConfig stores a configuration, which has a seed.
func (r *Request) SetConfig(c plan.Config, seedDrawn bool) {
	r.Settings = Settings{
		Values:        c.Texts(),
		Seed:          *c.Seed,
		SeedDrawn:     seedDrawn,
		WarmupGiven:   c.WarmupGiven,
		WarmupIsLimit: c.WarmupIsLimit,
		AutoChains:    c.AutoChains,
		ChainsGiven:   c.ChainsGiven,
		DrawsGiven:    c.DrawsGiven,
		Funnel:        c.Funnel,
		Threads:       c.Threads(),
		StopRHat:      store.Float(c.StopRHat),
		StopESS:       store.Float(c.StopESS),
		MaxTime:       c.MaxTime,
		Like:          c.Like,
	}
	for stored, given := range r.Settings.documents(&c) {
		*stored = Document{Text: r.AddPart(given.Text), File: given.Source}
	}
}

// Config returns the stored configuration.
func (r *Request) Config() (c plan.Config, err error) {
	s := &r.Settings
	c.Run = settings.Run{
		Settings:      settings.Default(),
		Seed:          new(s.Seed),
		WarmupGiven:   s.WarmupGiven,
		WarmupIsLimit: s.WarmupIsLimit,
		AutoChains:    s.AutoChains,
		ChainsGiven:   s.ChainsGiven,
		DrawsGiven:    s.DrawsGiven,
		Workers:       s.Threads,
		Memory:        r.Data.Memory,
		StopRHat:      float64(s.StopRHat),
		StopESS:       float64(s.StopESS),
		MaxTime:       s.MaxTime,
	}
	c.Funnel, c.Like = s.Funnel, s.Like
	for stored, given := range s.documents(&c) {
		given.Source = stored.File
		if given.Text, err = r.content(stored.Text); err != nil {
			return c, err
		}
	}
	return c, c.SetTexts(s.Values)
}

// Cluster holds the fields of dispatch.ClusterOptions that apply to workers of the planner's own version. Those that describe
// the workers are from the time of the request, so that a planner that replaces a lost one makes the same plan.
type Cluster struct {
	By         string         `json:"by"`
	Priority   store.Priority `json:"priority"`
	Lease      time.Duration  `json:"lease_ns"`
	Deadline   time.Duration  `json:"warmup_deadline_ns,omitempty"`
	MixEngines bool           `json:"mix_engines,omitempty"`
	MaxWait    time.Duration  `json:"max_wait_ns,omitempty"`

	Engine     string   `json:"engine,omitempty"` // of its group of workers
	Classes    []string `json:"classes,omitempty"`
	Autoscales bool     `json:"autoscales,omitempty"`
	Lanes      bool     `json:"lanes,omitempty"`
	Slots      int      `json:"slots,omitempty"`
	Devices    int      `json:"devices,omitempty"`
	CPUEngine  string   `json:"cpu_engine,omitempty"`
	CPUSlots   int      `json:"cpu_slots,omitempty"`
}

// SetTerms stores the options of the run.
func (r *Request) SetTerms(t dispatch.ClusterOptions) {
	r.Cluster = Cluster{
		By:         t.By,
		Priority:   t.Priority,
		Lease:      t.Lease,
		Deadline:   t.Deadline,
		MixEngines: t.MixEngines,
		MaxWait:    t.MaxWait,
		Engine:     t.Engine,
		Classes:    t.Classes,
		Autoscales: t.Autoscales,
		Lanes:      t.Lanes,
		Slots:      t.Slots,
		Devices:    t.Devices,
		CPUEngine:  t.CPUWorkers.Engine,
		CPUSlots:   t.CPUWorkers.Slots,
	}
}

// Terms returns the stored options.
func (r *Request) Terms() dispatch.ClusterOptions {
	c := &r.Cluster
	return dispatch.ClusterOptions{
		By:         c.By,
		Priority:   c.Priority,
		Lease:      c.Lease,
		Deadline:   c.Deadline,
		MixEngines: c.MixEngines,
		MaxWait:    c.MaxWait,
		Engine:     c.Engine,
		Classes:    c.Classes,
		Autoscales: c.Autoscales,
		Lanes:      c.Lanes,
		Slots:      c.Slots,
		Devices:    c.Devices,
		CPUWorkers: dispatch.WorkerGroup{Engine: c.CPUEngine, Slots: c.CPUSlots},
	}
}
