package shell

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Objects are replicated like blocks: a majority of the coordinators has one on disk before the ledger refers to it, so
// it survives the loss of the bus together with any one disk. Their bytes always travel through the bus.

// peerTimeout is the time after which a request to another coordinator is considered lost. That coordinator goes on
// copying, so a retry succeeds even if the object takes longer.
const peerTimeout = 5 * time.Second

// backupGroup is a coordinator's access to the backups of its whole group. It is safe for concurrent use.
type backupGroup struct {
	disk    Backups
	bus     transport.Transport
	name    transport.PartyID
	members func() []transport.PartyID // the voters; nil if there is nothing to replicate

	// A repeated request joins the one in progress, which may hold a gigabyte in memory.
	copying, restoring singleflight.Group
}

// objects returns a bucket whose Put also replicates, and whose Get falls back on any coordinator's backup.
func (g *backupGroup) objects(b transport.Bucket) transport.Objects {
	own := g.disk.Over(g.bus.Objects(b))
	if g.members == nil {
		return own
	}
	return replicatedObjects{Objects: own, group: g, bucket: b}
}

type replicatedObjects struct {
	transport.Objects
	group  *backupGroup
	bucket transport.Bucket
}

func (r replicatedObjects) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	name, err := r.Objects.Put(ctx, data)
	if err != nil {
		return name, err
	}
	return name, r.group.replicate(ctx, sizedObject{r.bucket, transport.Object{Digest: name, Size: uint64(len(data))}})
}

func (r replicatedObjects) Get(ctx context.Context, name transport.Digest, limit int64) ([]byte, error) {
	data, err := r.Objects.Get(ctx, name, limit)
	if isLost(err) && r.group.restoreFromPeers(ctx, r.bucket, name) == nil {
		return r.Objects.Get(ctx, name, limit)
	}
	return data, err
}

// isLost reports whether an error says that an object is missing or damaged.
func isLost(err error) bool {
	kind := transport.KindOf(err)
	return kind == transport.NotFound || kind == transport.Corrupt
}

// replicate returns once an object of the bus is durable here and on a majority of the coordinators.
func (g *backupGroup) replicate(ctx context.Context, x sizedObject) error {
	if err := g.disk.Copy(ctx, g.bus.Objects(x.bucket), x.Object); err != nil || g.members == nil {
		return err
	}
	err := g.backUpOnPeers(ctx, x)
	if !isLost(err) {
		return err
	}
	// The bus has lost the object since it was backed up here.
	if err := g.restore(ctx, x.bucket, x.Digest); err != nil {
		return err
	}
	return g.backUpOnPeers(ctx, x)
}

// backUpOnPeers has enough other coordinators back up an object to make a majority with this one.
func (g *backupGroup) backUpOnPeers(ctx context.Context, x sizedObject) error {
	members := g.members()
	needed := len(members)/2 + 1
	if slices.Contains(members, g.name) {
		needed--
	}
	request := func(to transport.PartyID) transport.Sealed {
		return &transport.BackUp{To: to, Bucket: x.bucket, Object: x.Object}
	}
	failures, ok := g.askPeers(ctx, members, request, needed)
	if ok {
		return nil
	}
	kind := transport.Unavailable
	if slices.ContainsFunc(failures, isLost) {
		kind = transport.NotFound
	}
	return transport.Errorf(kind, "back up", "object %s has not reached a majority of the coordinators: %v", x.Digest, failures)
}

// restoreFromPeers has another coordinator put an object on the bus. An error has kind NotFound if none has a backup,
// and Unavailable if one may have.
func (g *backupGroup) restoreFromPeers(ctx context.Context, b transport.Bucket, name transport.Digest) error {
	var members []transport.PartyID
	if g.members != nil {
		members = g.members()
	}
	request := func(to transport.PartyID) transport.Sealed {
		return &transport.Restore{To: to, Bucket: b, Digest: name}
	}
	failures, ok := g.askPeers(ctx, members, request, 1)
	if ok {
		return nil
	}
	if unknown := slices.DeleteFunc(failures, isLost); len(unknown) > 0 {
		return transport.Errorf(transport.Unavailable, "restore", "object %s: %v", name, unknown)
	}
	return transport.Errorf(transport.NotFound, "restore", "no other coordinator has a backup of object %s", name)
}

// askPeers sends a request to the other members at once, and returns true as soon as the needed number of them
// have succeeded. Otherwise it returns the failures.
func (g *backupGroup) askPeers(
	ctx context.Context, members []transport.PartyID, request func(transport.PartyID) transport.Sealed, needed int,
) (failures []error, ok bool) {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	answers := make(chan error, len(members))
	pending := 0
	for _, to := range members {
		if to != g.name {
			pending++
			asking.Go(func() {
				_, err := transport.Ask[*transport.Done](ctx, g.bus, request(to))
				answers <- err
			})
		}
	}
	for ; pending > 0 && needed > 0; pending-- {
		if err := <-answers; err == nil {
			needed--
		} else {
			failures = append(failures, err)
		}
	}
	return failures, needed == 0
}

// restore puts this coordinator's backup of an object on the bus. An error has kind NotFound if there is none.
func (g *backupGroup) restore(ctx context.Context, b transport.Bucket, name transport.Digest) error {
	data, ok := g.disk.Read(name)
	if !ok {
		return transport.Errorf(transport.NotFound, "restore", "there is no backup of object %s", name)
	}
	if _, err := g.bus.Objects(b).Put(ctx, data); err != nil {
		return transport.Errorf(transport.Unavailable, "restore", "%w", err)
	}
	return nil
}

// ServeBackup implements sink.Backups.
func (s *Shell) ServeBackup(ctx context.Context, request transport.Sealed) error {
	g := s.backups
	var err error
	switch m := request.(type) {
	case *transport.BackUp:
		_, err, _ = g.copying.Do(m.Object.Digest.String(), func() (any, error) {
			return nil, g.disk.Copy(ctx, g.bus.Objects(m.Bucket), m.Object)
		})
	case *transport.Restore:
		_, err, _ = g.restoring.Do(m.Bucket.String()+m.Digest.String(), func() (any, error) {
			return nil, g.restore(ctx, m.Bucket, m.Digest)
		})
	}
	if isLost(err) {
		return transport.Errorf(transport.NotFound, "", "coordinator %s: %w", g.name, err)
	}
	return err
}
