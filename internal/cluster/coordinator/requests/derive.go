package requests

// This file serves the worker that holds the lease of a request's plan or review. It may do what a submitter did, but only
// for that request and only while it holds the lease. The holder of a job that checks a run may only read that run.

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Derive answers transport.Derive.
func (r *Service) Derive(ctx context.Context, m *transport.Derive) (transport.Message, error) {
	if !task.HoldsNoSlot(m.Lease.Run) && r.holdsLease(m) {
		if reply, isRead, err := r.readForChecks(ctx, m); isRead {
			return reply, err
		}
	}
	if err := r.requirePlanner(m); err != nil {
		return nil, err
	}
	if len(m.Message) == 0 {
		return &transport.Done{}, r.record(m.Lease.Run, m.Report)
	}
	inner, err := transport.Decode(m.Message)
	if err != nil {
		return nil, err
	}
	id := task.RunOf(m.Lease.Run)
	switch x := inner.(type) {
	case *transport.Submit:
		return r.submitDerived(ctx, m, x)
	case *transport.Workers:
		return r.withoutPlanners(r.leader.Workers(ctx, x)), nil
	case *transport.GetData:
		return r.leader.Answer(ctx, x)
	case *transport.Status:
		if task.RunOf(x.Run) == id {
			x.Attached = false
			return r.leader.Answer(ctx, x)
		}
	case *transport.JobResult:
		if task.RunOf(x.Run) == id {
			return r.leader.Answer(ctx, x)
		}
	case *transport.ReadFile:
		if x.Run == id {
			return r.readFor(ctx, m, x)
		}
	case *transport.Remove:
		if task.RunOf(x.Run) == id && x.Run != id && !task.HoldsNoSlot(x.Run) {
			return &transport.Done{}, r.withdrawDerived(ctx, m, x.Run)
		}
	}
	return nil, transport.Errorf(transport.Refused, "derive", "this %s is not for the planner of run %s", transport.NameOf(inner), id)
}

// readForChecks answers the holder of a job's lease if the job checks a run, and the message reads that run.
func (r *Service) readForChecks(ctx context.Context, m *transport.Derive) (_ transport.Message, isRead bool, _ error) {
	inner, err := transport.Decode(m.Message)
	x, isRead := inner.(*transport.ReadFile)
	if err != nil || !isRead {
		return nil, false, nil
	}
	job, err := r.leader.Submission(ctx, m.Lease.Run)
	if err != nil {
		return nil, true, err
	}
	isItsRun := x.Run == job.Link.Run || job.Submit.Name == task.ChecksPrefix+string(x.Run)
	if task.KindOf(job.Manifest) != task.Checks || !isItsRun {
		return nil, true, transport.Errorf(transport.Refused, "derive", "job %s does not check run %s", m.Lease.Run, x.Run)
	}
	reply, err := r.readFor(ctx, m, x)
	return reply, true, err
}

// readFor answers a worker's ReadFile, which does not count as a user's download.
func (r *Service) readFor(ctx context.Context, by *transport.Derive, m *transport.ReadFile) (transport.Message, error) {
	m.Command.Party = by.Command.Party
	return r.leader.ReadFile(ctx, m)
}

// holdsLease reports whether the sender holds the lease that it names.
func (r *Service) holdsLease(m *transport.Derive) bool {
	var standing coordinator.Standing
	r.leader.View(func(machine *coordinator.Machine) {
		standing, _ = machine.Standing(coordinator.Tenure{Run: coordinator.RunID(m.Lease.Run), Pack: uint32(m.Lease.Pack), Epoch: coordinator.Epoch(m.Lease.Epoch)})
	})
	return standing.Holder == coordinator.WorkerID(m.Command.Party)
}

// requirePlanner returns an error unless the sender holds the lease of a plan or a review that it names.
func (r *Service) requirePlanner(m *transport.Derive) error {
	if !task.HoldsNoSlot(m.Lease.Run) || !r.holdsLease(m) {
		return transport.Errorf(transport.StaleEpoch, "derive", "worker %s does not plan run %s", m.Command.Party, task.RunOf(m.Lease.Run))
	}
	return nil
}

// record keeps a planner's report.
func (r *Service) record(planner transport.RunID, text []byte) error {
	var report task.Report
	if err := json.Unmarshal(text, &report); err != nil {
		return transport.Errorf(transport.Invalid, "derive", "the report: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reports[planner] = report
	return nil
}

// Report returns the latest report of a plan or a review that is running.
func (r *Service) Report(planner transport.RunID) task.Report {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reports[planner]
}

// withoutPlanners counts only the packs that occupy slots, from which a planner tells which workers are idle.
func (r *Service) withoutPlanners(list *transport.WorkerList) *transport.WorkerList {
	r.leader.View(func(m *coordinator.Machine) {
		for i := range list.Workers {
			line := &list.Workers[i]
			w, _ := m.Worker(coordinator.WorkerID(line.Worker))
			for _, t := range w.Held {
				if task.HoldsNoSlot(transport.RunID(t.Run)) && line.Packs > 0 {
					line.Packs--
				}
			}
		}
	})
	return list
}

// submitDerived starts a request's run or one of its jobs, or returns the one that an earlier planner has started.
func (r *Service) submitDerived(ctx context.Context, by *transport.Derive, m *transport.Submit) (transport.Message, error) {
	if m.Manifest.Size == 0 { // as from client.MaySubmit
		return &transport.Done{}, nil
	}
	id := task.RunOf(by.Lease.Run)
	manifest, err := r.stagedManifest(ctx, m)
	if err != nil {
		return nil, err
	}
	kind := task.KindOf(manifest)
	if kind == task.Plan || kind == task.Review || (kind == "" && task.IsReview(by.Lease.Run)) {
		return nil, transport.Errorf(transport.Refused, "derive", "a planner submits only jobs and, while it plans, one run")
	}
	if err := r.unstageInputs(ctx, manifest); err != nil {
		return nil, err
	}
	s, err := r.derived(ctx, In(r.leader.View, id), manifest, task.Link{})
	if err != nil {
		return nil, err
	}
	reply := &transport.Submitted{Run: id}
	if kind == "" {
		s.Submit.AllowedMillis = m.AllowedMillis
	}
	err = r.leader.Admit(ctx, s, func() error {
		r.changes.Lock()
		defer r.changes.Unlock()
		if err := r.requirePlanner(by); err != nil { // the request may have been stopped meanwhile
			return err
		}
		var existing Member
		r.leader.View(func(machine *coordinator.Machine) {
			if kind != "" {
				reply.Run = derivedJobID(machine, id, s)
			}
			existing = memberOf(machine, reply.Run)
		})
		switch {
		case !existing.Exists():
			return r.leader.Create(ctx, reply.Run, s)
		case kind != "" && (existing.Status == coordinator.Stopped || existing.Status == coordinator.Failed):
			_, err := r.leader.Propose(ctx, &coordinator.Resume{ID: CommandID(m.Command), Run: coordinator.RunID(reply.Run)})
			return err
		}
		return nil
	})
	return reply, err
}

// derivedJobID returns the ID of a request's job. It depends only on what determines the result.
func derivedJobID(m *coordinator.Machine, request transport.RunID, s *Submission) transport.RunID {
	kind := task.KindOf(s.Manifest)
	var version string
	if about, err := store.ParseDescription(s.Manifest.About); err == nil {
		version = about.Versions.Drey
	}
	content := fmt.Sprint(kind, "\x00", version, "\x00", s.Link.Draws, s.Manifest.Program, s.Manifest.Columns)
	return task.DerivedID(request, kind, firstDigest(content, func(digest string) bool {
		return !m.WasRemoved(coordinator.RunID(task.DerivedID(request, kind, digest)))
	}))
}

// derived returns the submission of a manifest that has no signature but that of a request, whose owner, name and engine
// it gets. The caller's link is completed.
func (r *Service) derived(ctx context.Context, q Request, m *transport.Manifest, link task.Link) (*Submission, error) {
	request, err := r.leader.Submission(ctx, q.Plan.ID)
	if err != nil {
		return nil, err
	}
	link.Run = q.ID
	if link.Origin, err = request.Submit.Manifest.Unpack(ctx, r.leader.Inputs, MaxManifest); err != nil {
		return nil, err
	}
	link.Set(m)
	switch group := request.Manifest.Engine; {
	case coordinator.HasEngine(group, m.Engine):
		m.Engine = group
	case !coordinator.HasEngine(m.Engine, group):
		return nil, transport.Errorf(transport.Refused, "derive", "the request is for the engine %s, not %s", group, m.Engine)
	}
	text, err := transport.Encode(m)
	if err != nil {
		return nil, err
	}
	submit := *request.Submit
	if submit.Manifest, err = transport.Pack(ctx, r.leader.Transport.Objects(transport.Inputs), text); err != nil {
		return nil, err
	}
	return &Submission{Submit: &submit, Manifest: m, Link: link}, nil
}

// Workers may not write to the bucket Inputs, where they could damage the programs and data of every user. A planner
// therefore stages its objects in Results, and the leader moves those that a manifest names.

// stagedManifest returns the manifest that a planner submits.
func (r *Service) stagedManifest(ctx context.Context, m *transport.Submit) (*transport.Manifest, error) {
	if m.Manifest.IsObject() {
		if err := r.unstage(ctx, transport.Object{Digest: m.Manifest.Digest, Size: m.Manifest.Size}); err != nil {
			return nil, err
		}
	}
	text, err := m.Manifest.Unpack(ctx, r.leader.Inputs, MaxManifest)
	if err != nil {
		return nil, err
	}
	inner, err := transport.Decode(text)
	manifest, ok := inner.(*transport.Manifest)
	if err == nil && !ok {
		err = transport.Errorf(transport.Corrupt, "coordinator", "got %s, want %s", transport.NameOf(inner), transport.NameOf(manifest))
	}
	return manifest, err
}

func (r *Service) unstageInputs(ctx context.Context, m *transport.Manifest) error {
	objects := append([]transport.Object{m.Program}, m.Columns...)
	for _, f := range m.Files {
		objects = append(objects, f.Object)
	}
	for _, x := range objects {
		if err := r.unstage(ctx, x); err != nil {
			return err
		}
	}
	return nil
}

// unstage moves an object to Inputs, if it is staged. That also replaces a damaged copy. One that is nowhere is reported
// when it is needed.
func (r *Service) unstage(ctx context.Context, x transport.Object) error {
	inputs, staged := r.leader.Transport.Objects(transport.Inputs), r.leader.Transport.Objects(transport.Results)
	isSettled := func() bool { return transport.Lacks(ctx, staged, x) && !transport.Lacks(ctx, inputs, x) }
	if isSettled() {
		return nil
	}
	r.copying.Lock()
	defer r.copying.Unlock()
	if isSettled() {
		return nil
	}
	data, err := staged.Get(ctx, x.Digest, int64(min(x.Size, uint64(transport.MaxObject))))
	if kind := transport.KindOf(err); kind == transport.NotFound || kind == transport.Corrupt {
		return nil
	}
	if err == nil {
		_, err = inputs.Put(ctx, data)
	}
	if err != nil {
		return err
	}
	return staged.Delete(ctx, x.Digest)
}

// withdrawDerived removes a job that its planner no longer needs. A result stays, for a planner that replaces this one.
func (r *Service) withdrawDerived(ctx context.Context, by *transport.Derive, id transport.RunID) error {
	r.changes.Lock()
	defer r.changes.Unlock()
	if err := r.requirePlanner(by); err != nil {
		return err
	}
	var job Member
	r.leader.View(func(m *coordinator.Machine) { job = memberOf(m, id) })
	if !job.Exists() || job.Status == coordinator.Done {
		return nil
	}
	return r.removeMember(ctx, job)
}
