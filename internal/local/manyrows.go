package local

import (
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// A run of nuts that reads many rows in each step, and takes long, has a quicker sister.
const (
	slowAfter = 15 * time.Second // of sampling: before, nobody knows how long the rest takes
	slowLeft  = time.Minute
	manyRows  = 10_000
)

// slow reports whether a run will take so long yet that it is worth to begin anew.
func slow(p *Progress) bool {
	seconds, share := p.Status.Seconds, p.Share()
	return seconds >= slowAfter.Seconds() && seconds*(1-share) > slowLeft.Seconds()*share
}

// manyRowsNote says how to draw the same with fewer passes over the rows; "" where no kernel does.
func manyRowsNote(p *plan.Plan) string {
	if !p.Config.Traits().SuggestsSurrogate || p.Model.Rows != nil {
		return ""
	}
	rows := p.ExpandableRows()
	if rows < manyRows {
		return ""
	}
	return fmt.Sprintf("Note: each step reads %d rows. --kernel surrogate is also exact, and reads them about once per draw: "+
		"interrupt (Ctrl-C) and run again with it.", rows)
}
