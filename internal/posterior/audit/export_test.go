package audit

import "context"

// For the tests of package audit_test, which is external because its models import this one.
var (
	Near        = near
	ToStructure = Target.startsToStructure
)

// FirstMode returns the mode to which the origin leads, as a guess.
func FirstMode(ctx context.Context, target Target, o Options) *Guess {
	a := &Audit{ctx: ctx, target: target, options: o, counts: newCountTerms(target)}
	defer a.Close()
	if err := a.openAsAllRows(o.Budget); err != nil {
		panic(err)
	}
	s := a.search
	m := s.Search(s.MeanFieldGivenScales(s.Start(1e-3), exactQuasiNewton), nil)
	return &Guess{Mean: s.Joined(m.Theta, m.Mean), SD: s.Joined(m.Deviation, m.SD)}
}
