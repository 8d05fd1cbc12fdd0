package stan

// This file checks that the buckets of a loop, run one after another, compute what its iterations would in their own
// order. It is timestamp ordering, as in databases (Bernstein & Goodman 1981, "Concurrency control in distributed
// database systems"), with iterations as transactions. A write that comes too late is discarded by Thomas's write rule,
// so the iterations may share scratch variables.

// reordering holds the stamps of the elements of each variable that a loop assigns to.
type reordering struct{ stamps map[*variable][]stamp }

// stamp has the latest iterations so far that have read an element, written it and added to it.
type stamp struct {
	read, written, added int32
	obsolete             bool // an earlier iteration has written it since, in the current bucket
}

// run calls emit, which runs a bucket with the given accesses, unless they conflict with those of earlier buckets.
func (o *reordering) run(l *scan, vars []recorded, emit func()) bool {
	if o.stamps == nil {
		o.stamps = map[*variable][]stamp{}
	}
	var repairs []func()
	for _, v := range vars {
		if o.stamps[v.outer] == nil {
			o.stamps[v.outer] = make([]stamp, v.record.size)
		}
		obsolete, ok := admit(o.stamps[v.outer], v.record, l.bucket)
		if !ok {
			return false
		}
		if len(obsolete) > 0 {
			p := vectorSelection(nil, obsolete)
			newer := l.m.take(v.outer, p)
			repairs = append(repairs, func() { l.m.store(v.outer, p, newer, false) })
		}
	}
	emit()
	for _, repair := range repairs {
		repair()
	}
	return true
}

// admit updates the stamps of a variable for a bucket of iterations. It returns the elements that must keep their
// values from before the bucket, or false for a conflict.
func admit(stamps []stamp, r *accessRecord, iterations []int) (obsolete []int, ok bool) {
	if r.needsAll() {
		return nil, false
	}
	for _, u := range r.analyse().uses {
		s, i := &stamps[u.element], int32(iterations[u.lane])
		usesOld := u.exposed || r.sumOnly
		if usesOld && (s.written > i || s.obsolete) || u.written && s.read > i || !r.sumOnly && s.added > i {
			return nil, false
		}
		if u.exposed {
			s.read = max(s.read, i)
		}
		if r.sumOnly {
			s.added = max(s.added, i)
		} else if u.written {
			s.written, s.obsolete = max(s.written, i), s.written > i
		}
	}
	for element := range stamps {
		if stamps[element].obsolete {
			obsolete, stamps[element].obsolete = append(obsolete, element), false
		}
	}
	return obsolete, true
}
