// Package fixedruns has short runs with a fixed seed, whose draws and warnings must be the same for two builds of drey: for
// another machine in integration/arm64, and of another commit in integration/samedraws. The runs are command lines, since
// those are the same in all commits.
package fixedruns

import "github.com/drey-sampler/drey/internal/store"

// A Run is a model and a way to sample it.
type Run struct {
	Name  string
	model []string // the arguments of drey run that name the model and its data
	flags string
	// route checks what the name promises, since the plan may come to choose otherwise.
	route []check
}

// All has a run for each front end, each kind of transport map and each family of kernels.
var All = []Run{
	{"nuts", schools, "--kernel nuts --metric diag-draws", route(kernel("nuts"), metric("diag-draws"))},
	{"nuts-gradients", schools, "--kernel nuts --metric diag-grad", route(kernel("nuts"), metric("diag-grad"))},
	{"nuts-dense", schools, "--kernel nuts --metric dense", route(kernel("nuts"), metric("dense"))},
	{"nuts-f32", schools, "--kernel nuts --precision f32", route(kernel("nuts"), precision("f32"))},
	{"hmc", schools, "--kernel hmc", route(kernel("hmc"))},
	{"sums", radon, "--kernel nuts", route(sufficientStatistics)},
	{"sums-f32", radon, "--kernel nuts --precision f32", route(sufficientStatistics, precision("f32"))},
	{"lockstep", schools, lockstep, route(kernel("lockstep"))},
	{"tempering", schools, "--kernel tempering --replicas 4", route(kernel("tempering"))},
	{"hmcecs", formula("success ~ x + z", mediumTable), "--kernel hmcecs", route(kernel("hmcecs"), subsampled)},
	{"streamed", formula("success ~ x + z", largeTable), "--memory 1MB", route(keeps(store.DataFilesFile))},

	{"smooth", formula("y ~ s(x) + bs(z, df = 9)", smallTable), "--kernel nuts", route(kernel("nuts"), language("formula"))},
	{"stan", stanProgram, "--kernel nuts", route(kernel("nuts"), language("stan"))},
	{"file", programFile, "", route(keeps(store.ProgramFile))},

	{"map-global", formula("y ~ x + z", smallTable), "--kernel split", route(mapWith("starts"))},
	{"map-funnel", schools, "--kernel split", route(mapWith("log_sd0"))},
	{"map-series", []string{"random-walk"}, "--kernel split", route(mapWith("row"))},
	{"map-spectral", formula(fiveFactors, smallTable), "--kernel split", route(mapWith("diagonals0"))},
	{"map-blocks", formula("y ~ x + z + (x + z | g12)", smallTable), "--kernel split", route(mapWith("curvature1"))},
	{"map-blocks-smooth", formula("y ~ s(x, k = 20) + s(z, k = 20)", smallTable), "--kernel split", route(mapWith("curvature0"))},
	{"map-blocks-eigen", stanProgram, "--kernel split", route(mapWith("inverse0"), language("stan"))},
}

// The models. The first two are built-in Go models, which integration/arm64 must also have.
var (
	schools     = []string{"eight-schools"}
	radon       = []string{"radon"}
	stanProgram = []string{relatedEffects, "--data", smallTable}
	programFile = []string{baseball, "--data", hits}
)

// lockstep needs many chains. Its warmup chooses its own length, and has no draws.
const lockstep = "--kernel lockstep --chains 16"

const fiveFactors = "y ~ (1 | g4) + (1 | g5) + (1 | g6) + (1 | g7) + (1 | g8)"

func formula(text, table string) []string { return []string{text, "--data", table} }
