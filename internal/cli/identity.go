package cli

// This file identifies the command of a job by the contents of its inputs, instead of their paths (ADR 0103).

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/run/multinode"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// incidentalFlags may differ between the tasks and the launches of one run, because its draws do not depend on them.
var incidentalFlags = []string{"out", "overwrite", "json", "quiet", "progress", "prob", "notify", "certs", "require-convergence", maxTimeFlag, gpuMemoryFlag, resumeFlag}

// identity is what a task knows of its inputs before it meets the others. Only the leader parses data files.
type identity struct {
	command []string // see multinode.Job
	program string   // likewise

	files *datafile.Fingerprint // of --data; nil if that names no files
	bound *modeldata.Model      // only for a user's Go model, or data from a pipe
}

// identify resolves the flags, and returns the identity of the command.
func (c *command) identify(ctx context.Context, m *Model, flags *runFlags, cluster *clusterFlags) (*identity, error) {
	if err := errors.Join(flags.resolve(), flags.data.downloadDataSet(ctx, cluster)); err != nil {
		return nil, err
	}
	values := map[string]string{}
	flags.flags.Visit(func(f *pflag.Flag) {
		if !slices.Contains(incidentalFlags, f.Name) {
			values[f.Name] = f.Value.String()
		}
	})
	for name, document := range multinode.Documents(&flags.config) {
		if values[name] != "" && document.Source != "" { // not --init prior, or --transport learn
			values[name] = multinode.Digest(document.Text)
		}
	}
	id := &identity{command: []string{flags.command, c.modelIdentity(m)}}
	data, err := c.identifyData(id, m, flags)
	if data != "" {
		values["data"] = data
	}
	if err == nil && flags.like != "" {
		values["like"], err = c.drawsDigest(ctx, flags.like, flags.output)
	}
	if err == nil && !c.BuiltIn { // Go code can read anything, so only its trace identifies it
		id.program, err = traceDigest(*id.bound, flags)
	}
	for name, value := range values {
		id.command = append(id.command, "--"+name+"="+value)
	}
	slices.Sort(id.command[2:])
	return id, err
}

// modelIdentity returns the name of a built-in model, or the digest of a model's text or of a Go program's options.
func (c *command) modelIdentity(m *Model) string {
	switch source := m.source().(type) {
	case languageSource:
		return multinode.Digest([]byte(m.withoutPaths(source.text.Whole)))
	case *programFile:
		if source.Model.BlackBox() != nil { // its function is not in the file, and may have changed
			return multinode.Digest([]byte(rand.Text()))
		}
		return multinode.Digest(source.Content)
	}
	if c.BuiltIn {
		return m.Name
	}
	// Defaults are left out, so that a release with a new setting has the same digest.
	cfg := &c.Config
	options, defaults := cfg.Texts(), settings.Default().Texts()
	maps.DeleteFunc(options, func(name, value string) bool { return defaults[name] == value })
	if cfg.Seed != nil {
		options["seed"] = fmt.Sprint(*cfg.Seed)
	}
	for name, document := range multinode.Documents(cfg) {
		if len(document.Text) > 0 {
			options[name] = multinode.Digest(document.Text)
		}
	}
	return multinode.Digest(fmt.Appendln(nil, options, c.Precision, cfg.AutoChains, cfg.StopRHat, cfg.StopESS))
}

// withoutPaths is Text.WithoutPaths for any model.
func (m *Model) withoutPaths(text string) string {
	if source, ok := m.source().(languageSource); ok && source.text.WithoutPaths != nil {
		return source.text.WithoutPaths(text)
	}
	return text
}

// identifyData sets the files and the bound model of id. It returns the digest of the data, or "" if the model has its own.
func (c *command) identifyData(id *identity, m *Model, flags *runFlags) (digest string, err error) {
	if flags.data.path != "" {
		end := c.busy(flags.output, "hashing the data")
		id.files, err = datafile.FingerprintOf(flags.data.path)
		end()
	}
	piped := errors.Is(err, datafile.ErrPipe)
	if err != nil && !piped {
		return "", usage("--data: %w", err)
	}
	if piped || !c.BuiltIn {
		bound, err := c.bindModel(m, flags.inputs(), flags.output)
		if err != nil {
			return "", err
		}
		id.bound = &bound
	}
	switch {
	case id.files != nil:
		return multinode.Digest(id.files.Sum[:]), nil
	case id.bound != nil && id.bound.Rows != nil && id.bound.Rows.Spool != nil: // its rows are not in memory
		digest, err := id.bound.Rows.Spool.Digest()
		return multinode.Digest([]byte(digest)), err
	case id.bound != nil:
		return multinode.ValuesDigest(*id.bound), nil
	}
	return "", nil
}

// traceDigest returns the digests of a model's log density and of the program that computes its stored sites.
func traceDigest(m modeldata.Model, flags *runFlags) (string, error) {
	options := flags.config.ModelOptions(nil)
	options.Chains = true
	b, err := model.Compile(m.Model, options)
	if err != nil {
		return "", err
	}
	return b.Digest + " " + b.Constrain.Digest(), nil
}

// drawsDigest identifies the run of --like by its length and the last draw of each chain, which depends on all before.
func (c *command) drawsDigest(ctx context.Context, run string, o outputFlags) (_ string, err error) {
	d, err := c.openLike(ctx, run, o)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	length := d.Len(store.Sampling)
	text := fmt.Appendln(nil, length)
	for _, site := range d.Run().Schema.Sites {
		if length == 0 || site.Kind == store.Deterministic {
			continue
		}
		draws, err := d.Site(site.Name, store.Sampling)
		if err != nil {
			return "", err
		}
		last := make([]float64, tensor.NumElements(site.Shape))
		for chain := range draws.Shape()[0] {
			if err := draws.Draw(last, chain, length-1); err != nil {
				return "", err
			}
			text = fmt.Appendln(text, site.Name, multinode.Digest(fmt.Append(nil, last)))
		}
	}
	return multinode.Digest(text), nil
}

// bindIdentified is bindModel for the data that id describes. id is nil outside a job.
func (c *command) bindIdentified(id *identity, m *Model, flags *runFlags) (bound modeldata.Model, err error) {
	if id != nil && id.bound != nil {
		bound = *id.bound
	} else if bound, err = c.bindModel(m, flags.inputs(), flags.output); err != nil {
		return bound, err
	}
	if id == nil || id.files == nil {
		return bound, nil
	}
	if err := id.files.Verify(); err != nil {
		return bound, errors.Join(usage("--data: %w; give each job its own copy", err), bound.Rows.Close())
	}
	return bound, nil
}
