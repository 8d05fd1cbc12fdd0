package coordinator

// Former is a replay class that a run had: its workers made the draws before those of the next one. Least and Most are as in Move.
type Former struct {
	Class       string
	Least, Most uint64
}

// Former returns the replay classes that a run had, in order. The slice is the machine's: read it only.
func (m *Machine) Former(id RunID) []Former {
	r := m.findRun(id)
	if r == nil {
		return nil
	}
	return r.former
}

// MoveTo returns the command that has a run go over to a replay class now, nil where it is of that class or of none. within returns how
// many draws of the block that a pack is within there are already, of its chain that has fewest and of that with most; nil: none.
func (m *Machine) MoveTo(id RunID, class string, within func(pack uint32) (least, most uint64)) *Move {
	r := m.findRun(id)
	if r == nil || r.class == "" || r.class == class {
		return nil
	}
	x := &Move{Run: id, Number: uint32(len(r.former)), From: r.class, To: class, Least: MaxDraws}
	for i := range r.packs {
		var made, least, most uint64
		if head, w := r.packs[i].head(), uint32(len(r.steps)); head > w {
			made = uint64(head-w) * uint64(r.spec.BlockDraws)
		}
		if within != nil {
			least, most = within(uint32(i))
		}
		x.Least, x.Most = min(x.Least, made+least), max(x.Most, made+most)
	}
	return x
}

func (m *Machine) move(x *Move) Result {
	r := m.findRun(x.Run)
	switch {
	case r == nil:
		return refuse(NotFound, "no run %s", x.Run)
	case len(x.To) == 0 || len(x.To) > MaxClass || x.Least > x.Most || x.Most > MaxDraws:
		return refuse(Invalid, "run %s can't go over to replay class %q with %d to %d draws", x.Run, x.To, x.Least, x.Most)
	case len(r.spec.Classes) > 0 || r.class == "" || r.class != x.From || r.class == x.To || uint32(len(r.former)) != x.Number:
		return refuse(Duplicate, "run %s is of replay class %q, and does not go over from %q to %q", x.Run, r.class, x.From, x.To)
	case r.held > 0:
		return refuse(Early, "run %s is worked on by workers of replay class %q", x.Run, r.class)
	case len(r.former) == MaxMoves:
		return refuse(Invalid, "run %s has gone over to other replay classes %d times: submit another", x.Run, MaxMoves)
	}
	r.former = append(r.former, Former{r.class, x.Least, x.Most})
	r.class = x.To
	return Result{Actions: []Action{Moved{r.id, x.From, x.To}}}
}

// Moved says that a run has gone over to workers of another replay class.
type Moved struct {
	Run      RunID
	From, To string
}

func (Moved) action() {}
