package client

import (
	"log/slog"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Record converts a line of a run's log for a slog.Handler. It adds the attributes run and party, unless the line has
// them.
func Record(l *transport.LogRecord) slog.Record {
	r := slog.NewRecord(time.Unix(0, l.Time).UTC(), slog.Level(l.Level), l.Text, 0)
	has := map[string]bool{}
	for _, a := range l.Attributes {
		r.AddAttrs(slog.String(a.Key, a.Value))
		has[a.Key] = true
	}
	for _, a := range []slog.Attr{slog.String("run", string(l.Run)), slog.String("party", string(l.Party))} {
		if !has[a.Key] {
			r.AddAttrs(a)
		}
	}
	return r
}
