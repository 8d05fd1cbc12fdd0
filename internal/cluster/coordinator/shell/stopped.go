package shell

import (
	"fmt"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// listedEmpty is the number of chains without draws that a notice names.
const listedEmpty = 8

// stoppedNotice says whether a stopped run hit its time limit, and which chains left it without draws. It returns "" if
// neither applies.
func stoppedNotice(m *transport.Manifest, state *coordinator.RunState, p *coordinator.Progress) string {
	var parts []string
	if p.Over > 0 {
		parts = append(parts, "stopped after "+spanMillis(p.Over)+", the time that it was allowed")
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

// spanMillis is Span for a number of milliseconds.
func spanMillis(millis uint64) string { return Span(time.Duration(millis) * time.Millisecond) }

// Span formats a duration compactly, as in 2h or 1h30m. It returns "" for 0.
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
