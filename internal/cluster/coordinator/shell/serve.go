package shell

import (
	"context"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/transport"
)

// serve answers requests until the subscription ends.
func (r *leaderTerm) serve(ctx context.Context, control transport.Subscription) error {
	var busy sync.WaitGroup
	defer busy.Wait()
	free := make(chan struct{}, maxRequests)
	for {
		q, err := control.Next(ctx)
		if err != nil {
			return err
		}
		select {
		case free <- struct{}{}:
		case <-ctx.Done():
			return nil
		}
		busy.Go(func() {
			defer func() { <-free }()
			r.reply(ctx, q)
		})
	}
}

// reply handles a request and sends the reply. Rejections are logged with their reason.
func (r *leaderTerm) reply(ctx context.Context, q transport.Received) {
	m, err := transport.Open(q.Envelope())
	if err == nil {
		err = r.authorise(m)
	}
	if err == nil {
		err = feature.CheckClient(m)
	}
	if err == nil {
		err = r.catalog.refuseForJob(ctx, m)
	}
	var reply transport.Message
	if err == nil {
		reply, err = r.requests.Command(ctx, m)
	}
	if err == nil && reply == nil {
		reply, err = r.dispatch(ctx, m)
	}
	if err != nil && ctx.Err() == nil && transport.KindOf(err) != transport.Unavailable {
		r.cfg.Log.Info("request refused", "subject", q.Envelope().Subject.String(), "reason", err.Error())
	}
	if err := transport.Answer(ctx, q, reply, err); err != nil && ctx.Err() == nil {
		r.cfg.Log.Warn("failed to send a reply", "subject", q.Envelope().Subject.String(), "reason", err.Error())
	}
}

// dispatch routes a request to its handler.
func (r *leaderTerm) dispatch(ctx context.Context, m transport.Sealed) (transport.Message, error) {
	switch m := m.(type) {
	case *transport.Register:
		return r.leases.register(ctx, m)
	case *transport.Lease:
		return r.leases.lease(ctx, m)
	case *transport.Renew:
		return r.leases.renew(ctx, m)
	case *transport.Release:
		return r.leases.release(ctx, m)
	case *transport.Commit:
		verdicts, err := r.Commit(ctx, m.Entries)
		return &transport.CommitReply{Verdicts: verdicts}, err
	case *transport.Catchup:
		return r.decider.catchUp(ctx, m)
	case *transport.Submit:
		return r.submit(ctx, m)
	case *transport.Derive:
		return r.requests.Derive(ctx, m)
	case *transport.Stop:
		at := coordinator.AtOnce
		if m.Wait && !r.catalog.isJob(ctx, m.Run) {
			at = coordinator.Following
		}
		return r.control(ctx, m.Run, m.Reason, m.Command, &coordinator.Stop{ID: requests.CommandID(m.Command), Run: coordinator.RunID(m.Run), At: at})
	case *transport.Resume:
		return r.control(ctx, m.Run, "", m.Command, &coordinator.Resume{ID: requests.CommandID(m.Command), Run: coordinator.RunID(m.Run), Allowed: m.AllowedMillis})
	case *transport.Extend:
		return r.control(ctx, m.Run, "", m.Command, &coordinator.Extend{
			ID: requests.CommandID(m.Command), Run: coordinator.RunID(m.Run), Target: m.Target, Allowed: m.AllowedMillis,
		})
	case *transport.Remove:
		return r.storage.remove(ctx, m)
	case *transport.JobResult:
		return r.jobResult(ctx, m.Run)
	case *transport.Sharers:
		list := r.workers.sharers(m, func(w coordinator.WorkerID) bool {
			return r.leases.placement.leavesOutDevice(coordinator.RunID(m.Run), w)
		})
		r.leases.relieve(ctx, m)
		return list, nil
	case *transport.Holdings:
		return r.workers.holdings(m.Run), nil
	case *transport.PutData:
		return r.storage.putData(ctx, m)
	case *transport.DropData:
		return r.storage.dropData(ctx, m)
	case *transport.GetData:
		return r.getData(m.Name)
	case *transport.DataSets:
		return r.listData()
	case *transport.DrainWorker:
		out, err := r.proposer.propose(ctx, &coordinator.Drain{Worker: coordinator.WorkerID(m.Worker)})
		return done(out, err, transport.NoRun)
	case *transport.Status:
		return r.status.answer(ctx, m)
	case *transport.Runs:
		return r.status.list(ctx, m)
	case *transport.Workers:
		return r.listWorkers(ctx, m), nil
	case *transport.Join:
		return r.join(ctx, m)
	case *transport.OpenPage:
		return r.dashboardLink(ctx, m.Command.Party, true)
	case *transport.LookPage:
		return r.dashboardLink(ctx, m.Command.Party, false)
	case *transport.Pull:
		return r.exportCheckpoints(ctx, m.Run)
	case *transport.ReadFile:
		reply, fetched, err := r.cfg.Sink.ReadFile(ctx, r, m)
		if fetched && r.MayChange(m.Command.Party, m.Run) == nil {
			r.storage.markFetched(ctx, coordinator.RunID(m.Run))
		}
		return reply, err
	}
	return nil, transport.Errorf(transport.Invalid, "coordinator", "%s is not a coordinator request", transport.NameOf(m))
}

// exportCheckpoints answers transport.Pull.
func (r *leaderTerm) exportCheckpoints(ctx context.Context, run transport.RunID) (transport.Message, error) {
	files, err := r.cfg.Sink.ExportCheckpoints(ctx, r, run, r.cfg.Transport.Objects(transport.Outcome))
	r.catalog.recordExport(run, files)
	return &transport.Pulled{Files: files}, err
}

// listWorkers returns the workers, with as much as the request asks for.
func (r *leaderTerm) listWorkers(ctx context.Context, m *transport.Workers) *transport.WorkerList {
	list := r.workers.list(m.Ended)
	if m.Notes {
		r.workers.addNotes(list.Workers)
	}
	if !m.Nodes { // the client could not decode them
		for i := range list.Workers {
			list.Workers[i].Node = ""
		}
	}
	if m.About {
		list.Version, list.Autoscales = r.cfg.Version, r.cfg.Autoscales
	}
	if m.Classes {
		list.Classes = r.workers.classFeatures(list.Workers)
		confirmed := []string{feature.Requests(task.RequestFormat), feature.MaxWait}
		list.Classes = append(list.Classes, transport.ClassFeatures{Class: feature.Coordinators, Features: confirmed})
		if memory := r.groups.memory(ctx, list.Workers); memory != nil {
			list.Classes = append(list.Classes, transport.ClassFeatures{Class: feature.MemoryClass, Features: memory})
		}
		if r.cfg.Coming != nil {
			onDemand := transport.ClassFeatures{Class: feature.OnDemand, Features: []string{feature.Jobs}}
			for _, g := range r.groups.list(ctx) {
				onDemand.Features = append(onDemand.Features, g.Feature())
			}
			list.Classes = append(list.Classes, onDemand)
		}
	}
	return list
}

// dashboardLink returns a link to the dashboard.
func (r *leaderTerm) dashboardLink(ctx context.Context, who transport.PartyID, change bool) (transport.Message, error) {
	if r.cfg.Page == nil {
		return nil, transport.Errorf(transport.NotFound, "page", "the coordinator that leads serves no page: it was started with --page none")
	}
	url, err := r.cfg.Page(ctx, who, change)
	return &transport.PageLink{URL: url}, err
}

// errorKinds maps result codes to the kinds of errors that the sender sees.
var errorKinds = map[coordinator.Code]transport.Kind{
	coordinator.Invalid: transport.Invalid, coordinator.NotFound: transport.NotFound, coordinator.StaleEpoch: transport.StaleEpoch,
	coordinator.Gap: transport.Unavailable, coordinator.Forked: transport.Invalid, coordinator.Early: transport.Unavailable, coordinator.Ended: transport.Invalid,
}

// resultError returns the error for a rejected command, or nil if it was applied now or earlier.
func resultError(out coordinator.Result, run transport.RunID) error {
	if out.Code == coordinator.OK || out.Code == coordinator.Duplicate {
		return nil
	}
	err := transport.Errorf(errorKinds[out.Code], "coordinator", "%s", out.Reason)
	if run != transport.NoRun {
		err.Run = run
	}
	return err
}

// done returns the reply to a command: Done, or an error if it was not applied.
func done(out coordinator.Result, err error, run transport.RunID) (transport.Message, error) {
	if err == nil {
		err = resultError(out, run)
	}
	return &transport.Done{}, err
}
