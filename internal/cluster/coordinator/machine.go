package coordinator

import (
	"fmt"
	"slices"
	"strings"
)

// Machine is the replicated state machine. The zero value is the state before the first command. It is not safe for
// concurrent use.
type Machine struct {
	runs       []*run      // sorted by name
	workers    []*worker   // sorted by name
	removed    []tombstone // in order of removal
	data       []DataSet   // sorted by name
	order      uint64      // sequence number of the last submitted run
	now        uint64      // logical clock in ms, summed over all leaders
	term       uint64      // term of the leader that drives the clock
	total      uint64      // ms elapsed in that term
	usesAssign bool        // an Assign has been applied. Only snapshots need it, for coordinators of release 242cea85
}

// Apply executes a command. It is deterministic: the same sequence of commands gives the same state and results.
func (m *Machine) Apply(cmd Command) Result {
	switch x := cmd.(type) {
	case *Submit:
		return m.submit(x)
	case *Stop:
		return m.control(x.Run, x.ID, func(r *run) Result { return r.stop(x.At) })
	case *Resume:
		return m.control(x.Run, x.ID, func(r *run) Result { return r.resume(x.Allowed) })
	case *Extend:
		return m.control(x.Run, x.ID, func(r *run) Result { return r.extend(x.Target, x.Allowed) })
	case *Register:
		return m.register(x)
	case *Acquire:
		return m.acquire(x)
	case *Assign:
		return m.assign(x)
	case *Fetched:
		return m.fetched(x)
	case *Renew:
		return m.renew(x)
	case *Release:
		return m.release(x)
	case *Drain:
		return m.drain(x)
	case *Commit:
		return m.commit(x)
	case *Decide:
		return m.decide(x)
	case *Fail:
		return m.fail(x)
	case *Compiled:
		return m.compiled(x)
	case *Move:
		return m.move(x)
	case *Remove:
		return m.remove(x)
	case *Cleared:
		return m.cleared(x)
	case *KeepData:
		return m.keepData(x)
	case *DropData:
		return m.dropData(x)
	case *Tick:
		return m.tick(x)
	case *Timed:
		m.advance(x.Term, x.Total)
		return m.Apply(x.Command)
	}
	panic(fmt.Sprintf("coordinator: command of type %T", cmd))
}

// reject returns the result of a command that changed nothing.
func reject(code Code, format string, args ...any) Result {
	return Result{Code: code, Reason: fmt.Sprintf(format, args...)}
}

func (m *Machine) findRun(id RunID) *run {
	i, ok := m.runIndex(id)
	if !ok {
		return nil
	}
	return m.runs[i]
}

func (m *Machine) runIndex(id RunID) (int, bool) {
	return slices.BinarySearchFunc(m.runs, id, func(r *run, id RunID) int { return strings.Compare(string(r.id), string(id)) })
}

func (m *Machine) submit(x *Submit) Result {
	if !validName(string(x.Run)) {
		return reject(Invalid, "%q is not a valid run name: want 1 to %d letters, digits, '-' and '_'", x.Run, MaxName)
	}
	if err := x.Spec.Validate(); err != nil {
		return Result{Code: Invalid, Reason: err.Error()}
	}
	i, ok := m.runIndex(x.Run)
	if ok {
		if old := m.runs[i]; old.digest == x.Spec.digest(x.Run) {
			return reject(Duplicate, "run %s was submitted before", x.Run)
		}
		return reject(Invalid, "there is another run %s: choose another name", x.Run)
	}
	if m.findTombstone(x.Run) != nil {
		return reject(Ended, "run %s was removed", x.Run)
	}
	m.order++
	r := newRun(x.Run, x.Spec, m.order)
	r.times.since, r.timeLimit = m.now, timeLimit{millis: x.Allowed}
	m.runs = slices.Insert(m.runs, i, r)
	return Result{Actions: append([]Action{r.changed()}, r.reconcile(m)...)}
}

// control applies a user's command to a run, at most once per command ID.
func (m *Machine) control(id RunID, cmd CommandID, apply func(*run) Result) Result {
	r := m.findRun(id)
	if r == nil {
		return reject(NotFound, "no run %s", id)
	}
	if slices.Contains(r.control, cmd) {
		return reject(Duplicate, "this command was applied to run %s before", id)
	}
	if len(r.control) == MaxControl {
		return reject(Invalid, "run %s has been stopped, resumed and extended %d times: submit another", id, MaxControl)
	}
	r.accrue(m.now)
	out := apply(r)
	if out.Code != OK {
		return out
	}
	r.control = append(r.control, cmd)
	out.Actions = append(out.Actions, m.retargeted(r)...)
	return out
}

// retargeted returns the actions for a run whose target or status has changed.
func (m *Machine) retargeted(r *run) []Action {
	out := []Action{r.changed()}
	if r.status != Running {
		out = append(out, m.revokeAll(r, RunEnded)...)
	}
	return append(out, r.reconcile(m)...)
}

func (m *Machine) fail(x *Fail) Result {
	r, p, out := m.findPack(x.Tenure)
	if p == nil {
		return out
	}
	if r.status != Running {
		return reject(Ended, "run %s is %s", r.id, r.status)
	}
	if p.lease(x.Epoch) == nil {
		return reject(StaleEpoch, "epoch %d of pack %d of run %s is not held", x.Epoch, x.Pack, x.Run)
	}
	r.accrue(m.now)
	if len(x.Reason) > MaxReason {
		x.Reason = x.Reason[:MaxReason]
	}
	r.status, r.reason = Failed, x.Reason
	return Result{Actions: append(m.revokeAll(r, RunEnded), r.changed())}
}

// findPack returns a run and one of its packs, or a nil pack and a rejection.
func (m *Machine) findPack(t Tenure) (*run, *pack, Result) {
	r := m.findRun(t.Run)
	if r == nil {
		return nil, nil, reject(NotFound, "no run %s", t.Run)
	}
	if t.Pack >= uint32(len(r.packs)) {
		return nil, nil, reject(NotFound, "run %s has no pack %d", t.Run, t.Pack)
	}
	return r, &r.packs[t.Pack], Result{}
}
