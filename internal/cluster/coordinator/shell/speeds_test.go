package shell_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestWeights checks how weights follow the times that three workers report.
func TestWeights(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		synctest.Wait() // until the coordinator is serving
		names := []transport.PartyID{"a", "b", "c"}
		features := strings.Join(feature.Own(), ",")
		for _, name := range names {
			register := &transport.Register{Command: transport.Command{Party: name, Incarnation: 1}, Class: "x", Slots: 1, Features: features}
			if _, err := ask[*transport.Done](c, register); err != nil {
				t.Fatal(err)
			}
		}
		weights := []uint32{16, 16, 16}
		// passes reports for some time, in which a takes slowness times as long for a shard as the others. The
		// slowest is busy for a share of that time.
		passes := func(length time.Duration, slowness, busy float64) {
			for end := time.Now().Add(length); time.Now().Before(end); time.Sleep(2 * time.Second) {
				times := []float64{slowness * float64(weights[0]), float64(weights[1]), float64(weights[2])}
				count := 2 * busy / slices.Max(times)
				var latest []uint32
				for i, name := range names {
					reply, err := ask[*transport.SharerList](c, &transport.Sharers{
						Command: transport.Command{Party: name, Incarnation: 1, Sequence: 1}, Run: "r", Held: weights[i], Of: 48,
						Seconds: 2, Busy: count * times[i], Summed: uint32(1e4 * count * float64(weights[i])),
					})
					if err != nil {
						t.Fatalf("%s got %+v, error %v", name, reply, err)
					}
					latest = reply.Weights
				}
				weights = latest
			}
		}
		for _, step := range []struct {
			what     string
			length   time.Duration
			slowness float64
			busy     float64
			want     uint32
			isNoted  bool
		}{
			{"a small difference", time.Minute, 1.15, 1, 16, false},
			{"passes that mostly wait for a CPU", time.Minute, 1.8, 0.4, 16, false},
			{"a hiccup", 2 * time.Second, 10, 1, 16, false},
			{"its end", 20 * time.Second, 1, 1, 16, false},
			{"a burst of other work", 12 * time.Second, 2, 1, 8, false},
			{"half speed", 12 * time.Second, 2, 1, 8, true},
			{"recovery", 20 * time.Second, 1, 1, 16, false},
			{"a tenth", 20 * time.Second, 10, 1, 0, true},
			{"unmeasured recovery", 4 * time.Minute, 1, 1, 0, true},
			{"five minutes without a trial", time.Minute, 1, 1, 16, false},
		} {
			if passes(step.length, step.slowness, step.busy); !slices.Equal(weights, []uint32{step.want, 16, 16}) {
				t.Fatalf("after %s the weights are %v, want %d for the first", step.what, weights, step.want)
			}
			list, err := ask[*transport.WorkerList](c, &transport.Workers{Command: c.next(), Notes: true})
			if err != nil || (list.Workers[0].Note != "") != step.isNoted {
				t.Fatalf("after %s the workers are %+v, error %v", step.what, list, err)
			}
		}
	})
}
