package store

import (
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
)

// migrate fills in what an earlier release did not store. Every run passes through it once, when it is decoded from
// run.json or from the description in a manifest, which is also how a coordinator keeps it. signed is whether the text
// had a digest: releases that wrote one also name exported columns by their coordinates.
func (r *Run) migrate(signed bool) {
	if r.ColumnNames == "" && !signed {
		r.ColumnNames = ByIndex
	}
	settings.Migrate(&r.Settings)
	if r.Settings.StreamRows == "" && r.Settings.Kernel != "" { // predictions have no kernel
		r.Settings.StreamRows = settings.No
		if slices.ContainsFunc(r.Files, func(f Input) bool { return f.Name == DataFilesFile }) {
			r.Settings.StreamRows = settings.Yes
		}
	}
}
