package store

import "testing"

// TestStreamOfOlderRuns: a run from before the setting streamed its table if it kept the files' path.
func TestStreamOfOlderRuns(t *testing.T) {
	for kept, want := range map[string]string{DataFile: "no", DataFilesFile: "yes"} {
		run := Run{Files: []Input{{Role: "data", Name: kept}}}
		run.Settings.Kernel = "nuts"
		if run.migrate(true); run.Settings.StreamRows != want {
			t.Errorf("with %s: %q, want %q", kept, run.Settings.StreamRows, want)
		}
	}
}
