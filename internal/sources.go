// Package internal embeds the sources in this folder that determine the draws, for the version of a development build.
package internal

import "embed"

// Sources holds the front ends, the sampler and what they compute with. Its patterns are like those of package pkg, and
// TestDigestIsComplete in internal/dev/lint checks both.
//
//go:embed frontend/dreyfile/*[^t].go frontend/dreyfile/*[^t]est.go frontend/formula/*[^t].go frontend/formula/*[^s]t.go
//go:embed frontend/stan/*[^t].go frontend/stan/*[^s]t.go frontend/stan/library/*[^t].go frontend/stan/syntax/*[^t].go
//go:embed frontend/stan/syntax/*[^s]t.go frontend/stan/syntax/*[^e]st.go frontend/stan/typecheck/*[^t].go
//go:embed frontend/stan/values/*[^t].go
//go:embed sampler/*/*[^t].go sampler/*/*[^s]t.go sampler/*/*[^e]st.go sampler/*/*[^t]est.go sampler/engines/probe/*[^t].go
//go:embed sampler/structure/coordinates/*[^t].go sampler/structure/coordinates/*[^s]t.go
//go:embed format/shards/*[^t].go local/*[^t].go local/*[^s]t.go numeric/*[^t].go numeric/*.s settings/*[^t].go
//go:embed settings/*[^s]t.go meter/*[^t].go sliding/*[^t].go solver/*[^t].go solver/*[^s]t.go
//go:embed subjects/*[^t].go subjects/*[^s]t.go workload/*[^t].go
var Sources embed.FS
