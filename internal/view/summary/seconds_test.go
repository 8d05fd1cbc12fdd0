package summary

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

func TestTimeParts(t *testing.T) {
	for name, c := range map[string]struct {
		run  store.Run
		want string
	}{
		"quick": {run: store.Run{Seconds: store.Seconds{Trace: 1, Sampling: 8, Total: 9}}},
		"of an earlier version": {
			run:  store.Run{Seconds: store.Seconds{Trace: 4, Compile: 0.01, Sampling: 8, Total: 12}},
			want: "Time: tracing 4.0 s, sampling 8.0 s.",
		},
		"streamed, on a device": {
			run: store.Run{
				Seconds: store.Seconds{
					Read: 1, Trace: 16, ReadRows: 2, Modes: 4, Map: 8, Engine: 0.5,
					Compile: 5, Warmup: 6, Sampling: 7, Total: 35.5, Checks: 1.5, Summary: 2.5,
				},
				Device: store.DeviceUsage{BusySeconds: 12},
			},
			want: "Time: reading 3.0 s, tracing 2.0 s, search for modes 4.0 s, map 8.0 s, choice of engine 0.5 s, compiling 5.0 s, " +
				"warmup 6.0 s, sampling 7.0 s, checks 1.5 s, summary 2.5 s, device busy 12.0 s.",
		},
	} {
		if got := strings.Join(timeParts(&c.run), " "); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
