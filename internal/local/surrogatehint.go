package local

import (
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// A long NUTS run that reads many rows in each step is told about the surrogate kernel.
const (
	slowAfter = 15 * time.Second // of sampling; earlier estimates of the remaining time are unreliable
	slowLeft  = time.Minute
	manyRows  = 10_000
)

// slow reports whether so much of a run remains that a restart is worthwhile.
func slow(p *Progress) bool {
	seconds, share := p.Status.Seconds, p.Share()
	return seconds >= slowAfter.Seconds() && seconds*(1-share) > slowLeft.Seconds()*share
}

// manyRowsNote suggests a kernel that needs fewer passes over the rows; "" if there is none.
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
