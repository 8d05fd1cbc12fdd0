package remote

// This file turns what a user asks for into a stored request. It does only what needs this machine's files or programs.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
	"github.com/drey-sampler/drey/internal/run/request"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Order is a run as its submitter describes it.
type Order struct {
	Name    string // shown in lists
	Model   source.Model
	Data    source.Request // without what depends on the cluster
	Program store.Program
	// Config has a seed. Its Stage also receives the stages of a planner.
	Config    plan.Config
	SeedDrawn bool // the user gave no seed
	Terms     dispatch.ClusterOptions
	Attachment
	// DefaultKey is the key of an order without one, if it becomes a request. It belongs to DefaultOwner, who then takes the
	// place of Submitter: the command may be repeated on another host.
	DefaultKey, DefaultOwner string
	// Resume continues the key's run even if it was stopped, or has failed.
	Resume bool

	// Bind is source.Bind, with the front end's progress and errors. It is called if this machine needs the model.
	Bind func(source.Model, source.Request) (modeldata.Model, error)
	// Adjust, unless it is nil, completes the configuration from the bound model, as a warm start does.
	Adjust     func(plan.Config, modeldata.Model) (plan.Config, error)
	KeepsModel bool              // the caller needs Placed.Model
	Notice     func(line string) // may be nil
	Vocabulary message.Vocabulary
	// Stored, unless it is nil, is called once the cluster has the request, instead of a notice that it had it before.
	Stored func(id transport.RunID, existed bool)
}

// Attachment says how a run and its clients depend on each other. Only a request can have any but the zero value.
type Attachment struct {
	Detach     bool          // do not wait for the plan
	Key        string        // as in task.Request
	PauseAfter time.Duration // as task.Request.Pause
}

// Placed is the outcome of an Order. The caller closes it.
type Placed struct {
	Run     transport.RunID // "" if the cluster has nothing
	Existed bool            // the key had a run already
	Seed    uint64          // of that run, or else of the order

	Model   modeldata.Model   // zero unless this machine has bound it
	Planned *prepared.Sampler // nil unless this machine has made the plan
}

// Close deletes the prepared copy of streamed rows.
func (p *Placed) Close() error { return p.Model.Rows.Close() }

// placement is an Order on its way to the cluster.
type placement struct {
	Order
	*Placed
	conn  *client.Client
	fleet fleet
	// upload has the data of a model that was bound in memory.
	upload *request.Upload
	notes  noteWriter
}

// Place stores an order as a request, and waits until that has a run, unless the order is detached. If the order can't be a
// request, this machine plans the run. The result is never nil: after an interrupt it names the request, which continues.
func Place(ctx context.Context, conn *client.Client, o Order) (*Placed, error) {
	p := &placement{Order: o, Placed: &Placed{Seed: *o.Config.Seed}, conn: conn, notes: noteWriter{write: o.Notice}}
	return p.Placed, p.place(ctx)
}

func (p *placement) place(ctx context.Context) (err error) {
	if p.fleet, p.Terms, err = consult(ctx, p.conn, p.Config, p.Terms); err != nil {
		return err
	}
	p.Terms.By = cmp.Or(p.DefaultOwner, p.Terms.By)
	p.Data.ClusterMemory = p.fleet.memory(p.Terms.Engine)
	r, unable, err := p.request(ctx)
	switch {
	case err != nil:
		return err
	case unable == "":
		p.Key = cmp.Or(p.Key, p.DefaultKey)
		return p.submitRequest(ctx, r)
	case p.Attachment != (Attachment{}):
		return inputError("%w a cluster that plans the run itself, but %w", p.Attachment.flags(), message.New(unable))
	}
	p.Run, err = p.planHere(ctx, false)
	return err
}

// flags names the first flag that is set, and what it needs, as the beginning of a sentence.
func (a Attachment) flags() error {
	switch {
	case a.Detach:
		return message.New("--detach needs")
	case a.Key != "":
		return message.New("--key needs")
	}
	return message.New("--pause-after needs")
}

// request returns the order as a request, or a clause that says why it can't be one.
func (p *placement) request(ctx context.Context) (_ *request.Request, unable string, err error) {
	data := p.address()
	hasAddress := data.HasAddress()
	p.Data.WorkersRead = hasAddress
	if unable, err = p.clusterUnable(ctx); unable != "" || err != nil {
		return nil, unable, err
	}
	kind := p.Order.Model.Definition.Kind
	if kind == "" {
		return nil, "only this program has the model", nil
	}
	r := &request.Request{Name: p.Name, Program: p.Program, Data: data}
	r.SetModel(p.Order.Model)
	r.SetTerms(p.Terms)
	if !hasAddress || kind == source.GoFunction || p.Adjust != nil || p.KeepsModel {
		if err := p.bind(ctx); err != nil {
			return nil, "", err
		}
		r.Data.Files = r.AddPart(p.Placed.Model.Origin().Text)
		switch {
		case p.Placed.Model.Rows == nil:
			p.setColumns(r)
		case p.Placed.Model.Rows.Spool != nil && p.Attachment != (Attachment{}): // otherwise this machine plans, and saves a copy
			err = r.SetStreamed(p.Placed.Model)
		case !hasAddress:
			return nil, "only this machine can stream the rows: put them in object storage, or in a --shared-folder of drey submit", nil
		default:
			err = r.SetStreamed(p.Placed.Model)
		}
	}
	if cmp.Or(p.Key, p.DefaultKey) != "" {
		r.Data.Listing = r.Data.CurrentListing(ctx)
	}
	r.SetConfig(p.Config, p.SeedDrawn)
	if err == nil && kind == source.GoFunction {
		unable, err = p.trace(ctx, r)
	}
	return r, unable, err
}

// clusterUnable returns why the cluster can't plan the run, or "". Another version might make another plan than this
// machine, so it is asked only for an order that needs a request. That keeps a key valid through an upgrade.
func (p *placement) clusterUnable(ctx context.Context) (string, error) {
	needsRequest := p.Attachment != (Attachment{})
	takesRequests := slices.Contains(classFeatures(p.fleet.WorkerList, feature.Coordinators), feature.Requests(request.Format))
	if needsRequest && takesRequests {
		return "", nil
	}
	unable, err := p.conn.TakesRequests(ctx, p.Terms.Engine)
	if unable != "" || err != nil {
		return unable + ": upgrade the cluster, or leave the flag out", err
	}
	return p.fleet.otherVersion(p.Terms.Engine), nil
}

// address returns the request's data, with their address if workers can read them.
func (p *placement) address() request.Data {
	in := p.Data
	d := request.Data{
		Sheet:         in.Options.Sheet,
		Decimal:       in.Options.Decimal,
		Memory:        in.Memory,
		ClusterMemory: in.ClusterMemory,
		Single:        in.Run != nil,
		Survey:        in.Survey,
	}
	d.AllowUnmarked = in.Options.AllowUnmarked
	inBucket, folder := objectstore.IsURL(in.Path), p.Terms.Folder
	switch {
	case inBucket && folder == "":
		if _, err := objectstore.Parse(in.Path); err == nil { // another may hold a password, and reading it reports the error
			d.URL = in.Path
		}
	case !inBucket && folder != "" && in.Path != "" && !datafile.IsPipe(in.Path):
		// After an error the files are this machine's alone, and reading them reports it.
		path, err := filepath.Abs(in.Path)
		if err != nil {
			break
		}
		// This machine may survey the files too, and must find the same ones.
		if p.Data.Options, err = in.Options.Pin(in.Path); err != nil {
			break
		}
		files, err := p.Data.Options.LocalObjects(in.Path)
		if err != nil {
			break
		}
		if shared, err := shards.Share(files, folder); shared != nil && err == nil {
			d.Path, d.Shared = path, shared
		}
	}
	return d
}

// bind binds the model on this machine and adjusts the configuration, unless it has done so.
func (p *placement) bind(ctx context.Context) (err error) {
	if p.Placed.Model.Model != nil {
		return nil
	}
	m, in := p.Order.Model, p.Data
	if p.Run == "" { // this machine chooses for the planner, and must hold the rows too; a stored request has chosen
		in.ClusterMemory = min(in.ClusterMemory, freemem.Bytes())
	}
	m.New = func(data model.Data) (modeldata.Model, error) {
		if data != nil {
			p.upload = request.NewUpload(data)
			data = p.upload.Data
		}
		return p.Order.Model.New(data)
	}
	surveys := &jobRunner{conn: p.conn, name: p.Name, model: p.Name, terms: p.Terms, isSurvey: true, notice: p.notes.say}
	in.Passes = source.Passes{Context: ctx, Jobs: surveys, Folder: p.Terms.Folder, Notice: p.notes.say}
	bound, err := p.Bind(m, in)
	if err != nil {
		return err
	}
	bound.Program, bound.Notice = p.Program, p.notes.say
	p.Placed.Model = bound
	if p.Adjust != nil {
		p.Config, err = p.Adjust(p.Config, bound)
	}
	return err
}

// setColumns puts the data of a model that was bound in memory into the request, in place of their address.
func (p *placement) setColumns(r *request.Request) {
	bound := p.Placed.Model
	r.Data.URL, r.Data.Path, r.Data.Shared = "", "", nil
	r.Data.File = bound.DataSource
	isOwnData := r.Model.Kind == source.Example && p.Data.Path == ""
	if p.upload == nil || isOwnData {
		return
	}
	if uses := p.Order.Model.Uses; uses != nil {
		r.SetColumns(p.upload, uses)
		return
	}
	// A column may also reach the model under another name. Then the model is not the same without it.
	someUnused := false
	r.SetColumns(p.upload, func(name string) bool {
		_, isStatic := bound.Statics[name]
		isUsed := isStatic || slices.ContainsFunc(bound.Columns, func(c model.Column) bool { return c.Name == name })
		someUnused = someUnused || !isUsed
		return isUsed
	})
	if someUnused && !p.bindsAlike(r) {
		r.SetColumns(p.upload, func(string) bool { return true })
	}
}

// bindsAlike reports whether the request's columns give the model that was bound here.
func (p *placement) bindsAlike(r *request.Request) bool {
	data, err := r.Columns()
	if err != nil {
		return false
	}
	other, err := p.Order.Model.New(data)
	if err != nil {
		return false
	}
	bound := p.Placed.Model
	own, _, _ := bound.DataCopy() // the digest is valid despite the error, which the plan reports
	its, _, _ := other.DataCopy()
	sameTable := (bound.Table == nil) == (shards.SizeOf(data) == nil)
	return own.SHA256 == its.SHA256 && slices.Equal(bound.Notes, other.Notes) && sameTable
}

// trace records the programs of a Go model that a planner will ask for, by a dry run of its plan. If that fails, the model
// is left to this machine, whose own plan gives the better error.
func (p *placement) trace(ctx context.Context, r *request.Request) (unable string, err error) {
	if p.Config.Learns() {
		return "only this machine can train a flow for a Go model: use drey fit, and give its directory to --transport", nil
	}
	d := p.Order.Model.Definition
	traces := tracer.Record(*d.Function)
	opened := request.Opened{Model: source.OfGo(model.Elsewhere(d.Function.Data(), traces), d.Name, d.Precision)}
	jobs := p.jobs(nil)
	defer jobs.removeKept(ctx)
	m, err := r.Bind(ctx, opened, source.Passes{Context: ctx, Jobs: jobs})
	if err == nil {
		err = errors.Join(p.rehearse(ctx, m, jobs), m.Rows.Close())
	}
	switch {
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case err == nil:
		return "", r.SetTraces(traces)
	}
	if own := p.rehearse(ctx, p.Placed.Model, jobs); own != nil {
		return "", own
	}
	return "its programs can't be sent: " + err.Error(), nil
}

// rehearse makes the plan of a model as far as that needs no search and no fit, without a word to the user.
func (p *placement) rehearse(ctx context.Context, m modeldata.Model, jobs task.Runner) error {
	cfg := dispatch.OnCluster(plan.Config{Run: p.Config.Run, Funnel: p.Config.Funnel}, p.Terms)
	cfg.Context, cfg.DryRun = ctx, true
	m.Notice = nil
	planned, err := prepared.NewWith(jobs, cfg, m)
	if err == nil {
		m.KeepLikelihood(planned.Bundle, nil, nil)
	}
	return err
}

// jobs returns the runner of the jobs of a plan that this machine makes.
func (p *placement) jobs(stage func(string, time.Duration)) *jobRunner {
	return planJobs(p.conn, p.Name, p.Order.Model.Definition.Name, p.Terms, stage, p.notes.say)
}

// submitRequest stores a request, or attaches to the one that has its key.
func (p *placement) submitRequest(ctx context.Context, r *request.Request) error {
	if err := p.conn.Ready(ctx); err != nil {
		return err
	}
	var head []byte
	var parts [][]byte
	err := whileShared(func() error {
		spool, err := r.PutSpool(ctx, p.conn.Put())
		if err == nil {
			head, parts, err = r.Encode()
		}
		if err != nil {
			return err
		}
		p.Run, p.Existed, err = p.conn.SubmitRequest(ctx, task.Request{
			Args:     task.Encoded{Body: head, Arrays: parts},
			Files:    spool,
			Name:     p.Name,
			Model:    r.Model.Name,
			By:       p.Terms.By,
			Engine:   p.Terms.Engine,
			Priority: p.Terms.Priority,
			Lease:    p.Terms.Lease,
			MaxWait:  p.Terms.MaxWait,
			Key:      p.Key,
			Pause:    p.PauseAfter,
			Checks:   true,
		})
		return err
	})
	if err == nil && p.Existed {
		err = p.attach(ctx, head, parts)
	}
	if err == nil && p.Stored != nil {
		p.Stored(p.Run, p.Existed)
	}
	if err != nil || p.Detach {
		return err
	}
	return p.awaitPlan(ctx, &r.Data)
}

// attach resumes the run that has the order's key if it has paused, unless its request differs from the encoded one.
func (p *placement) attach(ctx context.Context, head []byte, parts [][]byte) error {
	status, state, err := p.conn.Request(ctx, p.Run)
	if err != nil {
		return err
	}
	if state == nil {
		return fmt.Errorf("run %s has the key, but no request", p.Run)
	}
	stored, err := p.conn.RequestBody(ctx, state)
	if err != nil {
		return err
	}
	before, err := request.Decode(stored, nil)
	if err != nil {
		return fmt.Errorf("run %s: %w", p.Run, err)
	}
	now, err := request.Decode(head, parts) // so that both have passed through JSON
	if err != nil {
		return err
	}
	if content := before.Model.Content; content != now.Model.Content { // a program file holds both a model and data
		i := slices.IndexFunc(state.Objects, func(o transport.Object) bool { return request.Part(o.Digest.String()) == content })
		if i >= 0 {
			file, err := p.conn.Put().Get(ctx, state.Objects[i].Digest, int64(state.Objects[i].Size))
			if err != nil {
				return err
			}
			before.AddPart(file)
		}
	}
	if differences := request.Differences(before, now); len(differences) > 0 {
		return inputError("--key %s belongs to run %s, whose request differs:\n%w\nchoose another key, or free this one: drey rm %[2]s",
			p.Key, p.Run, errors.Join(differences...))
	}
	if url := now.Data.URL; url != "" && (before.Data.Listing == "" || now.Data.Listing == "") {
		p.notes.say(fmt.Sprintf("%s may have changed since run %s began: this machine could not list its files", url, p.Run))
	}
	// If this machine must plan, it makes the plan that was asked for.
	p.Seed = before.Settings.Seed
	p.Config.Seed, p.Config.Workers = &p.Seed, before.Settings.Threads
	terms := before.Terms()
	terms.Detached, terms.Folder = p.Terms.Detached, p.Terms.Folder
	p.Terms, p.Data.ClusterMemory = terms, before.Data.ClusterMemory
	resumed, err := p.conn.Attach(ctx, p.Run)
	unfinished := status.State == transport.Stopped || status.State == transport.Failed
	if err == nil && !resumed && p.Resume && unfinished {
		var allowed uint64 // a plan keeps the time limit of its request
		if state.HasRun {
			allowed = plan.Millis(p.Config.MaxTime)
		}
		err = p.conn.Resume(ctx, p.Run, allowed)
	}
	switch {
	case err != nil, p.Stored != nil:
	case resumed:
		p.notes.say(fmt.Sprintf("run %s has this key, and had paused: it continues", p.Run))
	default:
		p.notes.say(fmt.Sprintf("run %s has this key already: no other is started", p.Run))
	}
	return err
}
