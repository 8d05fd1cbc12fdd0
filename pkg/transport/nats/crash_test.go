package nats

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/transport"
)

// crashServerVariable makes the test binary a server. Its value lists the store directory, the client address and the
// route addresses, of which the first is its own.
const crashServerVariable = "DREY_TEST_CRASH_SERVER"

// TestHistorySurvivesCrash kills one of three servers. Unlike after a shutdown, the others go on placing consumers on
// it, so about one subscription in nine loses its consumer and then the replacement too.
func TestHistorySurvivesCrash(t *testing.T) {
	if args := strings.Split(os.Getenv(crashServerVariable), "\n"); len(args) > 2 {
		s, err := Start(ServerConfig{Name: "s0", StoreDir: args[0], Listen: args[1], Cluster: &Cluster{Listen: args[2], Peers: args[2:]}})
		must(t, err)
		_, _ = io.Copy(io.Discard, os.Stdin) // until the parent ends
		must(t, s.Close())
		return
	}
	if testing.Short() {
		t.Skip("skipped: servers elect a leader, which takes seconds")
	}
	cfg, crash := crashableCluster(t)
	c := dial(t, cfg)
	publish := func(n byte) {
		subject := transport.Subject{Channel: transport.Events, Run: "r", Party: "c"}
		must(t, c.Publish(soon(t), transport.Envelope{Subject: subject, ID: fmt.Sprint(n), Payload: []byte{n}}))
	}
	const subscriptions = 40
	results := make(chan error, 2*subscriptions)
	for range subscriptions {
		s, err := c.Subscribe(soon(t), transport.Filter{Channel: transport.Events})
		must(t, err)
		go func() {
			for want := range byte(2) {
				r, err := s.Next(soon(t))
				if err == nil && r.Envelope().Payload[0] != want {
					err = fmt.Errorf("got message %d, want %d", r.Envelope().Payload[0], want)
				}
				results <- err
			}
		}()
	}
	for n := range byte(2) {
		if n == 1 {
			crash()
		}
		publish(n)
		deadline := soon(t)
		for i := range subscriptions {
			select {
			case err := <-results:
				must(t, err)
			case <-deadline.Done():
				t.Fatalf("%d of %d subscriptions received message %d", i, subscriptions, n)
			}
		}
	}
}

// crashableCluster starts three servers, one of them in a process that crash kills. cfg connects to another one.
func crashableCluster(t *testing.T) (cfg Config, crash func()) {
	addresses := free(t, 6)
	clients, peers := addresses[:3], addresses[3:]
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), crashServerVariable+"="+strings.Join(append([]string{t.TempDir(), clients[0]}, peers...), "\n"))
	_, err := child.StdinPipe()
	must(t, err)
	must(t, child.Start())
	crash = func() {
		_ = child.Process.Kill() // it may be dead already
		_ = child.Wait()
	}
	t.Cleanup(crash)
	for i := 1; i < len(clients); i++ {
		s, err := Start(ServerConfig{
			Name: fmt.Sprintf("s%d", i), StoreDir: t.TempDir(), Listen: clients[i], Cluster: &Cluster{Listen: peers[i], Peers: peers},
		})
		must(t, err)
		t.Cleanup(func() { must(t, s.Close()) })
	}
	cfg = Config{URL: "nats://" + clients[1], Party: "c"}
	must(t, eventually(t, func() error { return Prepare(soon(t), cfg, transport.DefaultLimits(), 3) }))
	return cfg, crash
}
