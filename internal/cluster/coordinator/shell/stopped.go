package shell

import (
	"fmt"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// listedEmpty is how many chains without draws a notice names.
const listedEmpty = 8

// stopped says of a run that was stopped whether its time was over, and which chains kept it from having draws; "" where there is nothing
// to say.
func stopped(m *transport.Manifest, state *coordinator.RunState, p *coordinator.Progress) string {
	var parts []string
	if p.Over > 0 {
		parts = append(parts, "stopped after "+allowed(p.Over)+", the time that it was allowed")
	}
	if p.Draws == 0 {
		var none []uint32
		for i, pack := range state.Packs {
			if pack.Blocks > p.Warmup {
				continue
			}
			first, chains := m.Pack(transport.PackID(i))
			for c := first; c < first+chains; c++ {
				none = append(none, c)
			}
		}
		parts = append(parts, fmt.Sprintf("no draws count yet, since some chains have none: %s; drey resume goes on where they are, drey stop --wait ends the run once all have some",
			phrase.Some(none, listedEmpty)))
	}
	return strings.Join(parts, "; ")
}

// allowed is Span of a number of ms.
func allowed(millis uint64) string { return Span(time.Duration(millis) * time.Millisecond) }

// Span writes a time as people do: 2h, 1h30m; "" for none.
func Span(d time.Duration) string {
	if d == 0 {
		return ""
	}
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}
