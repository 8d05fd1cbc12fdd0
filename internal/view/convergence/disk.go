package convergence

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/system/cachedir"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Diagnostics are kept in the user's cache directory, because a run's own directory may be read-only. The cache is
// optional, so its errors are ignored.
const (
	minCachedNumbers = 50_000 // smaller runs are summarised within milliseconds
	cacheFormat      = 2      // to be raised when the diagnostics or the verdicts change
)

// record is the content of a cache file.
type record struct {
	RHat    store.Float `json:"r_hat"`
	ESS     store.Float `json:"ess"`
	Verdict string      `json:"verdict"`
}

// cacheFile returns the file for the diagnostics of some draws, or "" if they are not cached.
func cacheFile(d results.Draws) string {
	dir, err := cachedir.Path("convergence")
	if err != nil || Numbers(d) < minCachedNumbers {
		return ""
	}
	run := d.Run()
	key := sha256.Sum256(fmt.Appendln(nil, cacheFormat, run.ID, d.Len(store.Sampling), run.Counts.Divergences))
	return filepath.Join(dir, fmt.Sprintf("%x.json", key[:16]))
}

func load(file string) (_ transport.RunConvergence, ok bool) {
	var r record
	text, err := os.ReadFile(file)
	if err != nil || json.Unmarshal(text, &r) != nil { // a partly written file is computed again
		return Unknown(), false
	}
	return transport.RunConvergence{RHat: float64(r.RHat), ESS: float64(r.ESS), Verdict: r.Verdict}, true
}

func save(file string, c transport.RunConvergence) {
	text, err := json.Marshal(record{store.Float(c.RHat), store.Float(c.ESS), c.Verdict})
	if file != "" && err == nil && os.MkdirAll(filepath.Dir(file), 0o700) == nil {
		_ = os.WriteFile(file, text, 0o600)
	}
}
