package simulation

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// operator is the state of the faults that change the membership. They take turns, within the manual's rule: a disk may
// be lost once the previous replacement has logged that it has joined and has all draws.
//
// The methods in this file expect their caller to hold cluster.mu, except those that lock it.
type operator struct {
	queue     []fault // the first is in progress
	ambush    *ambush // nil unless a join is to be interrupted
	elections int
	outcomes  []outcome
}

// outcome is how a change of membership ended.
type outcome string

const (
	replaced    outcome = "replaced"
	restored    outcome = "old disk rejoined"
	retired     outcome = "lost for good"
	survived    outcome = "join survived its leader"
	neededVote  outcome = "join needed its leader's vote"
	neededDraws outcome = "join needed its leader's draws"
)

// change is one of the changes of configuration in a join.
type change int

const (
	addition  change = iota // of the newcomer as a non-voter
	removal                 // of its predecessor
	promotion               // of the newcomer to voter
)

func (c change) String() string { return [...]string{"addition", "removal", "promotion"}[c] }

func changeOf(e *raft.Log) change {
	servers := raft.DecodeConfiguration(e.Data).Servers
	switch {
	case len(servers) > groupSize:
		return addition
	case slices.ContainsFunc(servers, func(s raft.Server) bool { return s.Suffrage != raft.Voter }):
		return removal
	}
	return promotion
}

// reach is the set of coordinators that a lost leader's last change is sent to.
type reach int

const (
	toNeither reach = iota
	toNewcomer
	toThird
	toBoth
)

func (r reach) String() string { return [...]string{"neither", "the newcomer", "the third", "both"}[r] }

// ambush waits for a leader to make a change.
type ambush struct {
	fault
	after  uint64    // index of the last entry before the join
	leader *process  // nil until it has made the change
	entry  *raft.Log // the change
}

// scheduleLoss applies a fault to a coordinator's disk as soon as the group can afford it.
func (c *cluster) scheduleLoss(f fault) {
	o := &c.operator
	o.queue = append(o.queue, f)
	if len(o.queue) > 1 {
		return
	}
	c.running.Go(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		for ; len(o.queue) > 0; o.queue = o.queue[1:] {
			if !slices.Contains(c.disks, nil) && c.await(c.redundant) {
				c.loseDisk(o.queue[0])
			}
		}
	})
}

// redundant reports whether the group can afford to lose a disk.
func (c *cluster) redundant() bool {
	return !slices.ContainsFunc(c.disks, func(d *disk) bool { return !d.joined.Load() || d.lacksDraws.Load() })
}

// sleep releases mu for a while, and reports whether the schedule is still running.
func (c *cluster) sleep(d time.Duration) bool {
	c.mu.Unlock()
	defer c.mu.Lock()
	return concurrent.Sleep(c.ctx, d) == nil
}

// await waits for a condition. It returns false if the schedule ends first.
func (c *cluster) await(condition func() bool) bool {
	for !condition() {
		if !c.sleep(250 * time.Millisecond) {
			return false
		}
	}
	return true
}

func (c *cluster) note(o outcome) {
	c.operator.outcomes = append(c.operator.outcomes, o)
	c.log.Info("OUTCOME " + string(o))
}

func (c *cluster) loseDisk(f fault) {
	c.record(f.lasts, "%v of process %d, after %v", f.kind, f.process, f.lasts)
	if f.kind == retire {
		c.processes[f.process].kill()
		c.disks[f.process] = nil
		c.note(retired)
		return
	}
	old := c.disks[f.process]
	c.swapDisk(f, c.newDisk())
	c.note(replaced)
	switch {
	case f.kind == interruptJoin:
		c.interrupt(f)
	case f.kind == restore && c.await(c.redundant):
		c.record(f.lasts, "process %d returns to its old disk", f.process)
		c.swapDisk(f, old)
		c.note(restored)
	}
}

// swapDisk restarts a coordinator on a disk that is not a member's.
func (c *cluster) swapDisk(f fault, d *disk) {
	c.processes[f.process].kill()
	d.joined.Store(false)
	d.lacksDraws.Store(true)
	c.disks[f.process] = d
	c.start(f.process, f.lasts)
}

// interrupt loses the leader during a join. It returns only if the others can't do without its vote or its draws.
func (c *cluster) interrupt(f fault) {
	o, a := &c.operator, &ambush{fault: f}
	for _, p := range c.processes[:groupSize] {
		last, err := p.disk.raft.LastIndex()
		must(err)
		a.after = max(a.after, last)
	}
	o.ambush = a
	c.await(func() bool { return a.leader != nil || c.redundant() })
	c.sleep(f.lasts / 4) // it commits with those that it still reaches
	o.ambush = nil
	if a.leader == nil {
		return
	}
	lost, newcomer := a.leader.index, c.disks[f.process]
	c.processes[lost].kill()
	c.sleep(time.Millisecond)
	if f.change != promotion || !c.survivorHas(a.entry) {
		elections := o.elections
		c.sleep(5 * electionTimeout)
		if o.elections == elections {
			c.note(neededVote)
		}
		c.start(lost, 0)
		return
	}
	if !c.await(func() bool { return c.leader != lost }) {
		return
	}
	// A block that was committed before the join may be only on the two lost disks.
	c.await(func() bool { return !newcomer.lacksDraws.Load() || time.Since(c.healed) > time.Minute })
	if newcomer.lacksDraws.Load() {
		c.note(neededDraws)
		c.start(lost, 0)
		return
	}
	c.note(survived)
	c.loseDisk(fault{kind: []kind{replace, retire}[c.random.IntN(2)], process: lost})
}

// survivorHas reports whether an entry is in the log of a coordinator that is not lost.
func (c *cluster) survivorHas(e *raft.Log) bool {
	return slices.ContainsFunc(c.processes[:groupSize], func(p *process) bool {
		var own raft.Log
		return !p.link.dead.Load() && p.disk.raft.GetLog(e.Index, &own) == nil && own.Term == e.Term
	})
}

// beforeChange springs the ambush before a coordinator stores a configuration. The first to store one is the leader.
func (c *cluster) beforeChange(p *process, e *raft.Log) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch a := c.operator.ambush; {
	case a == nil || e.Index <= a.after || p.link.dead.Load():
	case a.leader == p:
		p.kill() // before its next change
	case a.leader == nil && changeOf(e) == a.change:
		a.leader, a.entry = p, e
		c.record(0, "leader %d is lost when the %v reaches %v", p.index, a.change, a.reaches)
		for i := range groupSize {
			receiver := toThird
			if i == a.process {
				receiver = toNewcomer
			}
			if a.reaches&receiver == 0 {
				p.cutUntil[i].Store(time.Now().Add(patience).UnixNano())
			}
		}
	}
}

// elected notes that a coordinator has begun to lead.
func (c *cluster) elected(p *process) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leader = p.index
	c.operator.elections++
}

// checkMembers returns an error until all remaining coordinators have joined, and agree on three voters that include them.
func (c *cluster) checkMembers() error {
	if len(c.operator.queue) > 0 {
		return errors.New("a change of membership has not ended")
	}
	var agreed []string
	for i, d := range c.disks {
		if d == nil {
			continue
		}
		r := c.processes[i].replica.Load()
		if r == nil || !d.joined.Load() {
			return fmt.Errorf("coordinator %d has not joined", i)
		}
		voters := r.Members()
		if agreed == nil {
			agreed = voters
		}
		if len(voters) != groupSize || !slices.Contains(voters, r.ID()) || !slices.Equal(voters, agreed) {
			return fmt.Errorf("%s has the voters %v, and the first coordinator has %v", r.ID(), voters, agreed)
		}
	}
	return nil
}
