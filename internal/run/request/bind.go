package request

// This file binds a request's model to its data.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
)

// Streamed records that the submitter has surveyed the table and chosen to stream it.
type Streamed struct {
	Reason   string `json:"reason,omitempty"`   // as in modeldata.Rows
	Findings Part   `json:"findings,omitempty"` // as a run's survey.json
}

// SetStreamed stores what the submitter has found by binding a model to streamed rows.
func (r *Request) SetStreamed(m modeldata.Model) error {
	r.Data.Streamed = &Streamed{Reason: m.Rows.Reason}
	if r.Spool = m.Rows.Spool; r.Spool != nil {
		r.Data.File = m.DataSource
	}
	if m.Findings() == nil {
		return nil
	}
	text, err := json.Marshal(m.Findings())
	r.Data.Streamed.Findings = r.AddPart(text)
	return err
}

// Bind is source.Bind for the request's data. Of this machine's files it reads only those that the submitter has shared.
func (r *Request) Bind(ctx context.Context, m Opened, passes source.Passes) (modeldata.Model, error) {
	in, err := r.locate(ctx, m.Load, passes)
	if err == nil && r.Data.Streamed != nil {
		in.StreamRows = settings.Yes
		m.NewOfParts, err = r.recalling(m.NewOfParts)
	}
	if err != nil {
		return modeldata.Model{}, err
	}
	bound, err := source.Bind(m.Model, in)
	if err != nil {
		return modeldata.Model{}, source.AsInput(err)
	}
	if r.Data.Streamed != nil {
		bound.Rows.Reason = r.Data.Streamed.Reason
	}
	if in.Path == "" { // the submitter has read the files
		bound.FileList.Source = r.Data.File
		bound.FileList.Text, err = r.content(r.Data.Files)
	}
	bound.Program = r.Program
	return bound, err
}

// locate returns where the data are. own loads those of the model, and may be nil.
func (r *Request) locate(ctx context.Context, own func() (model.Data, error), passes source.Passes) (source.Request, error) {
	cfg, err := r.Config()
	if err != nil {
		return source.Request{}, err
	}
	d := &r.Data
	in := source.Request{
		Options:       datafile.Options{Sheet: d.Sheet, Decimal: d.Decimal, AllowUnmarked: d.AllowUnmarked || r.Listed != nil, Context: ctx},
		Load:          own,
		Name:          d.File,
		StreamRows:    cfg.StreamRows,
		Memory:        d.Memory,
		ClusterMemory: d.ClusterMemory,
		Admit:         r.Admit,
		WorkersRead:   d.HasAddress(),
		Passes:        passes,
		Survey:        d.Survey,
	}
	if d.Single {
		in.Run = &cfg
	}
	if r.Run != nil {
		in.StreamRows = r.Run.Settings.StreamRows
	}
	switch {
	case d.Columns != nil:
		in.Load = r.Columns
		if r.Admit != nil {
			return in, r.Admit(source.PlanBytes(r.partBytes()))
		}
	case r.Spool != nil:
		in.Path, in.Options.Spool = r.Spool.Name(), r.Spool
	case d.Shared != nil && !filepath.IsAbs(d.Path):
		return in, errors.New("the request gives no absolute path of its shared files")
	case d.Shared != nil:
		in.Path, in.Passes.Shared = d.Path, d.Shared
		return in, d.Shared.Check(ctx)
	case objectstore.IsURL(d.URL):
		in.Path = d.URL
		in.Options.Listed, err = r.listed()
		return in, err
	case d.URL != "":
		return in, fmt.Errorf("the request's data, %s, are not in object storage", d.URL)
	}
	return in, nil
}

// partBytes returns the size of the parts. If that is large, it is nearly all columns.
func (r *Request) partBytes() (n int64) {
	for _, content := range r.parts {
		n += int64(len(content))
	}
	return n
}

// listed returns the files at the URL if they have been listed before, and otherwise nil.
func (r *Request) listed() (*datafile.Objects, error) {
	if r.Listed != nil || r.Data.Files == "" {
		return r.Listed, nil
	}
	text, err := r.content(r.Data.Files)
	if err != nil {
		return nil, err
	}
	return source.ParseListedFiles(text)
}

// recalling returns a model that is built from the stored findings, without a survey.
func (r *Request) recalling(build source.PartsModel) (source.PartsModel, error) {
	text, err := r.content(r.Data.Streamed.Findings)
	if err != nil || text == nil || build == nil {
		return build, err
	}
	findings := new(dataset.Findings)
	err = json.Unmarshal(text, findings)
	return func(parts model.Parts) (*model.Model, error) { return build(dataset.Recall(findings, parts)) }, err
}
