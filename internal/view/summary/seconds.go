package summary

// This file says where a slow run's time went.

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/internal/store"
)

const (
	// slowSeconds is the time from which a summary lists a run's stages. For a quicker run a row of the table is worth more.
	slowSeconds = 10
	// leastShare is the share of the time below which a stage is left out.
	leastShare = 0.01
)

// timeParts returns the parts of the line that lists the stages of a run, or nil if it was quick or did not sample.
func timeParts(run *store.Run) []string {
	s := run.Seconds
	stages := []struct {
		name    string
		seconds store.Float
	}{
		{"reading", s.Read + s.ReadRows},
		{"tracing", s.Trace - s.ReadRows - s.Modes - s.Map},
		{"search for modes", s.Modes},
		{"map", s.Map},
		{"choice of engine", s.Engine},
		{"compiling", s.Compile},
		{"warmup", s.Warmup},
		{"sampling", s.Sampling},
		{"checks", s.Checks},
		{"summary", s.Summary},
	}
	var all store.Float
	for _, stage := range stages {
		all += stage.seconds
	}
	if !(all >= slowSeconds) {
		return nil
	}
	parts := []string{"Time:"}
	for _, stage := range stages {
		if stage.seconds >= leastShare*all {
			parts = append(parts, fmt.Sprintf("%s %.1f s,", stage.name, stage.seconds))
		}
	}
	if busy := run.Device.BusySeconds; busy > 0 {
		parts = append(parts, fmt.Sprintf("device busy %.1f s,", busy))
	}
	last := &parts[len(parts)-1]
	*last = strings.TrimSuffix(*last, ",") + "."
	return parts
}
