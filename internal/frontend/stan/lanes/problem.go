package lanes

import "fmt"

// Problem is why a program can't be run with its data. Operations panic with it; package stan adds the place.
type Problem struct{ Message string }

func (p *Problem) Error() string { return p.Message }

// Fail panics with a Problem.
func Fail(format string, args ...any) { panic(&Problem{fmt.Sprintf(format, args...)}) }

// Conflict is why iterations can't be computed side by side. Operations panic with it, and the loop then goes on otherwise.
type Conflict struct {
	Why string
	// Sizes differ between the lanes Of, where that is why: those with one size can go together.
	Sizes []int
	Of    *Lanes
}

func (c *Conflict) Error() string { return c.Why }

func conflict(why string) { panic(&Conflict{Why: why}) }
