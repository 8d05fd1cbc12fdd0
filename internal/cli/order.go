package cli

// This file has what drey submit and drey run --cluster share: their request.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/transport"
)

// The flags of remote.Attachment that both commands have.
const (
	keyFlag   = "key"
	pauseFlag = "pause-after"
)

func addAttachment(f *pflag.FlagSet, a *remote.Attachment) {
	f.StringVar(&a.Key, keyFlag, "", "`name` by which a repeated command attaches to its cluster run, instead of starting another")
	f.DurationVar(&a.PauseAfter, pauseFlag, 0, "pause a cluster run once nobody has waited for it for this `time` (default: never)")
}

// attachmentRange validates those flags.
func attachmentRange(r *runFlags, a remote.Attachment) error {
	var problems []error
	unprintable := strings.ContainsFunc(a.Key, func(c rune) bool { return !unicode.IsPrint(c) })
	if r.flags.Changed(keyFlag) && (a.Key == "" || len(a.Key) > task.MaxKey || unprintable) {
		problems = append(problems, usage("%s: --%s %.80q: want 1 to %d bytes of printable characters", r.command, keyFlag, a.Key, task.MaxKey))
	}
	if r.flags.Changed(pauseFlag) && a.PauseAfter < task.MinPause {
		problems = append(problems, usage("%s: --%s %v: want at least %v", r.command, pauseFlag, a.PauseAfter, task.MinPause))
	}
	return errors.Join(problems...)
}

// keyOfFile returns the key of one run of drey submit --each, or "" if the command has none.
func keyOfFile(key, file string) string {
	if key == "" {
		return ""
	}
	digest := sha256.Sum256([]byte(key + "\n" + file))
	suffix := fmt.Sprintf("-%x", digest[:8])
	return strings.ToValidUTF8(key[:min(len(key), task.MaxKey-len(suffix))], "") + suffix
}

// seedOf returns the seed of the flags, or draws one.
func seedOf(flags *runFlags) (uint64, error) {
	if seed := flags.config.Seed; seed != nil {
		return *seed, nil
	}
	seed, err := prepared.DrawSeed()
	if err != nil {
		return 0, err
	}
	return *seed, nil
}

// clusterOrder is the part of a remote.Order that runFlags lack.
type clusterOrder struct {
	name       string
	seed       uint64
	terms      dispatch.ClusterOptions
	attachment remote.Attachment
	notice     func(line string)                     // may be nil
	stage      func(text string, took time.Duration) // likewise

	// As in remote.Order.
	defaultKey, defaultOwner string
	resume                   bool
	stored                   func(id transport.RunID, existed bool)
}

// place is remote.Place for the flags of a run. The result is never nil.
func (c *command) place(ctx context.Context, conn *client.Client, m *Model, flags *runFlags, o clusterOrder) (*remote.Placed, error) {
	in := flags.inputs()
	unbound, err := m.source().unbound(in)
	if err != nil {
		return &remote.Placed{}, err
	}
	if c.BuiltIn && m.from == nil {
		unbound.Definition = source.Definition{Kind: source.Example, Name: m.Name, Precision: in.precision}
	}
	order := remote.Order{
		Name:         o.name,
		Model:        unbound,
		Data:         m.dataRequest(in),
		Program:      c.identity(),
		Config:       flags.configFor(m),
		SeedDrawn:    flags.config.Seed == nil,
		Terms:        o.terms,
		Attachment:   o.attachment,
		DefaultKey:   o.defaultKey,
		DefaultOwner: o.defaultOwner,
		Resume:       o.resume,
		Stored:       o.stored,
		Notice:       o.notice,
		Vocabulary:   c.vocabulary(),
		Bind: func(unbound source.Model, r source.Request) (modeldata.Model, error) {
			return c.bindShown(m, unbound, r, flags.output)
		},
	}
	order.Data.Run = &flags.config // also with --each, since every file gets a run of its own
	cfg := &order.Config
	cfg.Seed, cfg.Began, cfg.Stage, cfg.OnPlan = &o.seed, c.began, o.stage, flags.output.onPlan()
	if flags.like != "" {
		order.Adjust = func(cfg plan.Config, model modeldata.Model) (plan.Config, error) {
			return c.warmStart(ctx, flags, cfg, model)
		}
	}
	placed, err := remote.Place(ctx, conn, order)
	if err != nil && context.Cause(ctx) == errInterrupted && placed.Run != "" {
		return placed, c.continues(placed.Run)
	}
	return placed, clusterError(err)
}
