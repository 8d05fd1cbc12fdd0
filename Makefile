# Work with this project goes through these targets, and CI runs the same ones. They need Go and make; race needs
# a C compiler too, docs, reference, bench-peers, test-python and wheel Python, bench-compare and verify-generate git.

# drey is pure Go: everything builds and passes without a C compiler.
export CGO_ENABLED ?= 0

TIMEOUT  = -timeout 30m
FUZZTIME = 10s
SOAK     = 2m
BENCH    = .
GOBENCH  = go test -run '^$$' -bench '$(BENCH)' -benchmem ./...

# With RECORD=1, a benchmark writes its tables into the manual.
RECORDER = $(if $(RECORD),go run ./bench/cmd/record)

.PHONY: docs reference test-site
.PHONY: help run build test test-short test-python race lint cross generate verify-generate golden fuzz sbc accuracy integration
.PHONY: evidence samplers soak bench bench-peers bench-cluster bench-compare metrics pooling acceptance efficiency cover examples test-xla wheel dist test-browser check-page
.PHONY: formulas traps kernels image test-kubernetes test-load test-cmdstan test-clients bench-stan lint-python

help: ## what the targets do
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "%-16s %s\n", $$1, $$2 }' Makefile

run: ## sample eight schools: progress, a summary, files under runs/
	go run ./cmd/drey run eight-schools

build: ## bin/drey
	go build -o bin/ ./cmd/drey

test: ## everything that must hold for a change to land, at most 15 minutes on 2 cores
	go run ./internal/dev/gotest $(TIMEOUT) ./...

test-short: ## the inner loop: less than a minute once compiled
	go run ./internal/dev/gotest $(TIMEOUT) -short ./...

test-cmdstan: ## has CmdStan, that of the variable CMDSTAN, compute the numbers anew that Stan programs are compared with: about 35 minutes
	go run ./internal/dev/gotest -timeout 2h -run AskCmdStan ./internal/frontend/stan -cmdstan "$${TMPDIR:-/tmp}/drey-cmdstan"
	go run ./internal/dev/gotest $(TIMEOUT) -run 'AsCmdStan|CasesInLoops' ./internal/frontend/stan -all

test-clients: ## brms, cmdstanr and cmdstanpy of conda-forge sample with drey: half an hour, and as long again the first time, for the real CmdStan
	sh integration/clients/run.sh

test-xla: ## XLA's tests, which make test skips where there is no plugin: it fetches that for CPUs
	go run ./cmd/drey xla install cpu --yes
	DREY_REQUIRE=xla go run ./internal/dev/gotest $(TIMEOUT) ./pkg/engine/xla/... ./integration/xla
	DREY_REQUIRE=xla go run ./internal/dev/gotest $(TIMEOUT) -run XLA ./internal/local

test-python: ## the tests of python/, in a Python that has JAX, NumPyro and pytest
	sh python/test.sh

image: ## dist/image and dist/image.tar: the image of coordinators and workers, without Docker; TAG=2 names another than drey:1
	mkdir -p dist
	go run ./deploy/image -tag $(or $(TAG),1) dist/image

test-kubernetes: ## a cluster on a real Kubernetes, which loses nodes and is upgraded: as root, about five minutes
	go run ./internal/dev/gotest $(TIMEOUT) ./integration/kubernetes -kubernetes

wheel: ## dist/: the Python package with drey in it, for Linux, macOS and Windows, or with HERE=1 for this machine alone
	PYTHONPATH=python/backend python3 -m drey_build dist $(if $(HERE),here)

dist: ## dist/: the archives, wheels, image and chart of a release, with checksums; PLATFORMS=linux/amd64 for fewer
	PYTHONPATH=python/backend python3 -m drey_build.release dist $(PLATFORMS)

test-browser: ## the page that shows runs, in Chromium
	DREY_REQUIRE=browser go run ./internal/dev/gotest $(TIMEOUT) ./integration/browser

docs: ## bin/site: the manual as a site, with MkDocs in a Python environment of its own; a warning is an error
	sh scripts/docs/mkdocs.sh build --strict

reference: ## regenerate the CLI, Go, Python and distribution pages of docs/reference
	go run ./integration/reference

test-site: docs ## the site's search, in Chromium
	DREY_REQUIRE=browser,site go run ./internal/dev/gotest $(TIMEOUT) -run TestSite ./integration/browser

lint-python: ## ruff and mypy
	sh python/lint.sh

check-page: ## lints JavaScript, checks the dashboard's types, and that its uPlot is the one of package.json: with npm
	mkdir -p bin/page && cp internal/dashboard/package*.json bin/page && npm ci --silent --prefix bin/page
	bin/page/node_modules/.bin/tsc -p internal/dashboard && .ci/linted '*.js' '*.mjs' | xargs -r bin/page/node_modules/.bin/oxlint --deny-warnings
	cmp bin/page/node_modules/uplot/dist/uPlot.iife.min.js internal/dashboard/files/uplot/uPlot.iife.min.js

race: ## the short tests under the race detector
	CGO_ENABLED=1 go run ./internal/dev/gotest $(TIMEOUT) -short -race ./...

lint: cross ## gofmt, go vet, staticcheck; imports, comments and sizes are tests in internal/dev/lint
	@! gofmt -l . | grep .
	go vet ./...
	go tool staticcheck ./...

cross: ## drey builds for the other machines that it is made for
	for machine in linux/arm64 darwin/arm64 windows/amd64; do export GOOS=$${machine%/*} GOARCH=$${machine#*/}; \
		go build -o /dev/null ./cmd/drey && go vet ./pkg/engine/xla/internal/pjrt || exit 1; done

generate: ## write generated code anew
	go generate ./...

verify-generate: generate ## fail where generated code is not what is committed
	git diff --exit-code -- $$(git grep -lE '^// Code generated .* DO NOT EDIT\.$$')

golden: ## rewrite golden files; commit a difference only if you can explain it
	go test $$(grep -rl --include='*_test.go' 'flag.Bool("update"' . | xargs -n 1 dirname | sort -u) -update

fuzz: ## each fuzz test for FUZZTIME
	@grep -rHo --include='*_test.go' '^func Fuzz[A-Za-z0-9]*' . | sed 's/:func / /' | while read -r file name; do \
		go test "$$(dirname "$$file")" -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) || exit 1; done

sbc: ## simulation-based calibration and its planted bugs
	go run ./internal/dev/gotest $(TIMEOUT) ./integration/sbc/... -simulations 1000

accuracy: ## posteriors against reference values
	go run ./internal/dev/gotest $(TIMEOUT) ./integration/posteriors ./integration/exact -every

formulas: ## default priors of 100 random formulas against maximum likelihood, about 3 minutes
	go run ./internal/dev/gotest $(TIMEOUT) ./internal/frontend/formula -run TestInvariance -formulas 100

evidence: ## the log evidence of tempering and smc against exact values, 20 seeds each: about 10 minutes
	go test -count=1 -v -timeout 1h -run TestCoverage ./integration/evidence -seeds 20

samplers: ## a million draws at each reference parameter of each distribution, about 20 minutes
	go test -count=1 -v -timeout 2h -run 'TestSamplersOf|TestFunctionShapes' ./pkg/dist -every

integration: ## everything under integration/
	go run ./internal/dev/gotest $(TIMEOUT) ./integration/...

soak: ## a cluster of processes whose workers are killed every 20 s, for SOAK
	go test -count=1 -v -timeout 2h -run '^TestSoak$$' ./integration/cluster -soak $(SOAK)

test-load: ## ten runs of 10,000 chains whose workers come and go, and 200 MB fetched while leaders change: a quarter of an hour
	go test -count=1 -v -timeout 2h -parallel 1 -run '^TestLoad' ./integration/cluster -load 10

bench: ## Go benchmarks; BENCH=Schools for some of them
	$(GOBENCH)

bench-stan: ## ten programs in Stan's language, with drey and with CmdStan: about 13 minutes
	sh bench/peers/setup.sh && sh bench/peers/setup-cmdstan.sh
	go build -o bin/drey ./cmd/drey
	$(RECORDER) bench/.venv/bin/python bench/peers/stan_programs.py bin/drey

bench-peers: ## drey beside NumPyro, nutpie and CmdStan, about two hours
	sh bench/peers/setup.sh
	sh bench/peers/setup-cmdstan.sh
	$(RECORDER) go run ./bench/cmd/peers

bench-cluster: ## what a coordinator takes from 1,000 workers, also for long, and what a second worker adds: half an hour, 25 GB of disk
	go test -count=1 -v -run '^TestSnapshotOfAMillionBlocks$$' ./internal/cluster/coordinator
	$(RECORDER) go run ./bench/cmd/cluster -commit 2m
	$(RECORDER) go run ./bench/cmd/cluster -pace 2s -scaling 0 -passes 0

bench-compare: ## Go benchmarks at the commit REF and here, in turn, compared: make bench-compare REF=main
	mkdir -p bench/out && rm -rf bench/out/ref bench/out/*.txt && git worktree prune && git worktree add --detach bench/out/ref $(REF)
	for i in 1 2 3 4 5 6; do (cd bench/out/ref && $(GOBENCH)) >>bench/out/ref.txt && $(GOBENCH) >>bench/out/here.txt || exit 1; done
	go tool benchstat bench/out/ref.txt bench/out/here.txt

metrics: ## the diagonal metrics compared on posteriors, as docs/benchmarks.md has them: half an hour
	$(RECORDER) go run ./integration/metrics

pooling: ## pooled warmup beside that of single chains, as docs/benchmarks.md has it: half an hour
	$(RECORDER) go run ./integration/pooling

efficiency: ## effective draws per gradient, of the default warmup and of a diagonal baseline: 20 minutes
	$(RECORDER) go run ./integration/efficiency

traps: ## targets with exact answers, many built to mislead: runs that are right, wrong and warned, or wrong and silent; 2 CPU minutes
	$(RECORDER) go run ./integration/traps

kernels: ## each kernel on the posteriors, as docs/benchmarks.md has it; MODELS=kidiq for some of them
	$(RECORDER) go run ./integration/kernels $(if $(MODELS),-models '$(MODELS)')

acceptance: ## what target acceptance rates cost and miss on posteriors, as docs/adr/0015-target-acceptance.md has it: an hour
	go run ./integration/acceptance

cover: ## how much of the code the short tests reach
	go test -short $(TIMEOUT) -coverpkg=./... -coverprofile=cover.out ./...
	go tool cover -func=cover.out | tail -n 1

examples: ## run every example's own main
	for main in examples/*/cmd; do go run ./$$main run --quiet || exit 1; done
