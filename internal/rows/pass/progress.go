package pass

import (
	"context"
	"fmt"
	"sync/atomic"
)

// Progress follows the passes that are made with its context. Its zero value is ready, and it is safe for concurrent use.
type Progress struct {
	passes  atomic.Int64
	current atomic.Pointer[meter]
	relayed atomic.Value // a string
}

type progressKey struct{}

// Attach returns a context whose passes report to p.
func (p *Progress) Attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, progressKey{}, p)
}

// Relay sets the progress of passes that other machines make; "" ends it.
func Relay(ctx context.Context, text string) {
	if p, ok := ctx.Value(progressKey{}).(*Progress); ok {
		p.relayed.Store(text)
	}
}

// String describes the pass that is under way, or returns "".
func (p *Progress) String() string {
	m := p.current.Load()
	if m == nil {
		text, _ := p.relayed.Load().(string)
		return text
	}
	return fmt.Sprintf("pass %d, %s: %d of %d shards", m.number, m.label, m.done.Load(), m.total)
}

// Below returns the text of a stage, with the pass that is under way as its second line.
func (p *Progress) Below(stage string) string {
	if pass := p.String(); pass != "" {
		return stage + "\n" + pass
	}
	return stage
}

// meter counts the shards of one pass.
type meter struct {
	label  string
	number int64
	total  int
	done   atomic.Int64
}

func beginPass(ctx context.Context, label string, total int) (m *meter, end func()) {
	m = &meter{label: label, total: total}
	p, ok := ctx.Value(progressKey{}).(*Progress)
	if !ok {
		return m, func() {}
	}
	m.number = p.passes.Add(1)
	p.current.Store(m)
	return m, func() { p.current.CompareAndSwap(m, nil) }
}
