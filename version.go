package drey

import (
	"embed"

	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/internal/version/checksum"
	"github.com/drey-sampler/drey/pkg"
)

// samplerSources holds the sources under internal that determine the draws: the front ends, the sampler and what they
// compute with. They are embedded here, above all of them, so that an edit rebuilds only the packages that import the
// edited one. This command rewrites the patterns:
//
//	go test ./internal/dev/lint -run TestEmbedPatterns -update
//
//go:embed internal/compiler/algebra/*[^t].go
//go:embed internal/compiler/cost/*[^e]st.go internal/compiler/cost/*[^t].go
//go:embed internal/compiler/enumerate/*[^s]t.go internal/compiler/enumerate/*[^t].go
//go:embed internal/compiler/expand/*[^s]t.go internal/compiler/expand/*[^t].go
//go:embed internal/compiler/grad/*[^t].go
//go:embed internal/compiler/loops/*[^s]t.go internal/compiler/loops/*[^t].go
//go:embed internal/compiler/lower/*[^s]t.go internal/compiler/lower/*[^t].go
//go:embed internal/compiler/markov/*[^e]st.go internal/compiler/markov/*[^t].go
//go:embed internal/compiler/meter/*[^t].go
//go:embed internal/compiler/mixed/*[^t].go
//go:embed internal/compiler/pieces/*[^s]t.go internal/compiler/pieces/*[^t].go
//go:embed internal/compiler/prologue/*[^s]t.go internal/compiler/prologue/*[^t].go
//go:embed internal/compiler/reduce/*[^s]t.go internal/compiler/reduce/*[^t].go
//go:embed internal/compiler/scattermax/*[^t].go
//go:embed internal/compiler/simplify/*[^s]t.go internal/compiler/simplify/*[^t].go
//go:embed internal/compiler/sliding/*[^t].go
//go:embed internal/compiler/solver/*[^s]t.go internal/compiler/solver/*[^t].go
//go:embed internal/compiler/subjects/*[^s]t.go internal/compiler/subjects/*[^t].go
//go:embed internal/compiler/tile/*[^t].go
//go:embed internal/compiler/vmap/*[^e]st.go internal/compiler/vmap/*[^t].go
//go:embed internal/compiler/workload/*[^t].go
//go:embed internal/execute/compiled/*[^t].go
//go:embed internal/execute/engines/*[^s]t.go internal/execute/engines/*[^t].go
//go:embed internal/execute/engines/probe/*[^t].go
//go:embed internal/execute/task/*[^t].go internal/execute/task/*[^t]est.go
//go:embed internal/execute/taskpool/*[^t].go
//go:embed internal/execute/watchdog/*[^t].go
//go:embed internal/format/shards/*[^t].go
//go:embed internal/frontend/dreyfile/*[^t].go internal/frontend/dreyfile/*[^t]est.go
//go:embed internal/frontend/formula/*[^s]t.go internal/frontend/formula/*[^t].go
//go:embed internal/frontend/stan/*[^s]t.go internal/frontend/stan/*[^t].go
//go:embed internal/frontend/stan/library/*[^t].go
//go:embed internal/frontend/stan/syntax/*[^e]st.go internal/frontend/stan/syntax/*[^s]t.go internal/frontend/stan/syntax/*[^t].go
//go:embed internal/frontend/stan/typecheck/*[^t].go
//go:embed internal/frontend/stan/values/*[^t].go
//go:embed internal/numeric/*.s internal/numeric/*[^t].go
//go:embed internal/numeric/dense/*[^t].go
//go:embed internal/numeric/lanes/*[^t].go
//go:embed internal/numeric/lbfgs/*[^t].go
//go:embed internal/numeric/normal/*[^t].go
//go:embed internal/numeric/scalar/*[^t].go
//go:embed internal/numeric/sparse/*[^s]t.go internal/numeric/sparse/*[^t].go
//go:embed internal/numeric/vec/*[^t].go
//go:embed internal/posterior/audit/*[^e]st.go internal/posterior/audit/*[^s]t.go internal/posterior/audit/*[^t].go
//go:embed internal/posterior/density/*[^t].go
//go:embed internal/posterior/jumps/*[^s]t.go internal/posterior/jumps/*[^t].go
//go:embed internal/posterior/marginal/*[^e]st.go internal/posterior/marginal/*[^s]t.go internal/posterior/marginal/*[^t].go
//go:embed internal/posterior/modemass/*[^t].go
//go:embed internal/posterior/partition/*[^t].go
//go:embed internal/posterior/structure/*[^s]t.go internal/posterior/structure/*[^t].go
//go:embed internal/posterior/structure/coordinates/*[^s]t.go internal/posterior/structure/coordinates/*[^t].go
//go:embed internal/rows/coreset/*[^s]t.go internal/rows/coreset/*[^t].go
//go:embed internal/rows/pass/*[^s]t.go internal/rows/pass/*[^t].go
//go:embed internal/rows/rowprogram/*[^t].go
//go:embed internal/rows/team/*[^t].go
//go:embed internal/rows/totals/*[^t].go
//go:embed internal/run/local/*[^s]t.go internal/run/local/*[^t].go
//go:embed internal/sampler/autoengine/*[^t].go
//go:embed internal/sampler/blackbox/*[^t].go
//go:embed internal/sampler/chain/*[^s]t.go internal/sampler/chain/*[^t].go internal/sampler/chain/*[^t]est.go
//go:embed internal/sampler/check/*[^t].go
//go:embed internal/sampler/dispatch/*[^t].go
//go:embed internal/sampler/explore/*[^s]t.go internal/sampler/explore/*[^t].go
//go:embed internal/sampler/initial/*[^s]t.go internal/sampler/initial/*[^t].go
//go:embed internal/sampler/job/*[^t].go
//go:embed internal/sampler/lockstep/*[^s]t.go internal/sampler/lockstep/*[^t].go
//go:embed internal/sampler/modeldata/*[^s]t.go internal/sampler/modeldata/*[^t].go
//go:embed internal/sampler/plan/*[^e]st.go internal/sampler/plan/*[^s]t.go internal/sampler/plan/*[^t].go
//go:embed internal/sampler/prepared/*[^s]t.go internal/sampler/prepared/*[^t].go
//go:embed internal/sampler/surrogate/*[^e]st.go internal/sampler/surrogate/*[^s]t.go internal/sampler/surrogate/*[^t].go
//go:embed internal/sampler/svi/*[^s]t.go internal/sampler/svi/*[^t].go
//go:embed internal/sampler/warmstart/*[^s]t.go
//go:embed internal/settings/*[^s]t.go internal/settings/*[^t].go
//go:embed internal/system/scratch/*[^t].go
//go:embed internal/system/trouble/*[^t].go
//go:embed internal/transportmap/*[^s]t.go internal/transportmap/*[^t].go
//go:embed internal/transportmap/block/*[^s]t.go internal/transportmap/block/*[^t].go
//go:embed internal/transportmap/multilevel/*[^s]t.go internal/transportmap/multilevel/*[^t].go
//go:embed internal/transportmap/pilot/*[^s]t.go internal/transportmap/pilot/*[^t].go
//go:embed internal/transportmap/regression/*[^s]t.go internal/transportmap/regression/*[^t].go
//go:embed internal/verdict/*[^s]t.go internal/verdict/*[^t].go
var samplerSources embed.FS

func init() {
	build.SetDigest(func() string { return checksum.Of(pkg.Digest(), samplerSources) })
}
