# "make help" lists the targets, from the comments that begin with ##. "make test" needs Go alone.

GO       ?= go
SEEDS    ?= 1..20
SEED     ?= 1
DRILL    ?= A3
FUZZTIME ?= 20s
SOAK     ?= 30m
ROUTES   ?= live live-4.9 accounts many round-trip
PREFIX   ?= /usr/local
DIST_CONFIG ?= deploy/package/goreleaser.yaml

# Property tests repeat unless another seed is given; 0 draws one.
export RAPID_SEED ?= 1
export CGO_ENABLED ?= 0

.PHONY: help exercises install dist test lint compat nightly race race-short drills live sweep replay bench world-costs bench-peers bench-overload extremes costs growth fuzz tidy chaos clients interop maelstrom explore mutants etcd-raft-bug migration soak guest

# The package that takes longest is named first, so that it does not begin last.
# Vet would analyse every dependency as well; "make tidy" and CI run it.
# Go's default collector costs the compiler and simulated worlds about a third of their time.
# Package internal/sample explains DEPTH. SAMPLE=0 is DEPTH=2.
test: export GOGC ?= 400
test: DEPTH ?= $(if $(filter 0,$(SAMPLE)),2,1)
test: ## Run the tests; DEPTH=2 or 3 takes more cases
	LOCKSTEP_DEPTH=$(DEPTH) $(GO) test -vet=off -timeout $(if $(filter 3,$(DEPTH)),6h,1h) ./cmd/lockstep ./...

exercises: export GOGC ?= 400
exercises: ## Simulate the seven failure exercises
	$(GO) run ./cmd/drill run --exercises

help: ## List the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "%-16s %s\n", $$1, $$2 }' Makefile

install: ## Build the binaries into PREFIX/bin
	$(GO) build -buildvcs=auto -trimpath -ldflags=-s -o "$(DESTDIR)$(PREFIX)/bin/" ./cmd/lockstep ./cmd/drill
	$(GO) build -buildvcs=auto -trimpath -ldflags=-s -o "$(DESTDIR)$(PREFIX)/bin/lockstep-maelstrom" ./cmd/maelstrom

# The commit time makes dpkg order the builds of one release correctly. A source archive has no commit.
dist: RELEASE = $(shell sed -n 's/^const Release = "\(.*\)"$$/\1/p' internal/program/version.go)
dist: COMMIT = $(if $(wildcard .git),$(shell git log -1 --format=git%ct.%h))
dist: ## Build archives and Debian packages into out/dist
	VERSION="$(or $(VERSION),$(RELEASE)+$(or $(COMMIT),archive))" \
	  "$$(bash .ci/tool goreleaser)" release --snapshot --clean --config $(DIST_CONFIG)

lint: ## Run vet and golangci-lint
	bash .ci/lint

compat: ## Check the releases' programs, stores and plans
	$(GO) test -tags shell -run TestReleased ./cmd/... ./sim/simtest ./node/controller/internal/state

nightly: ## Run the deep checks with fresh seeds; PART selects
	bash .ci/nightly

# Left out is what runs in one goroutine, or takes long and adds no new ones. The
# race detector needs cgo; "make tidy" vets.
race race-short: export CGO_ENABLED = 1
race: ## Run the race detector on hosts and storage
	$(GO) test -race -vet=off -skip TestCuts ./node/host/... ./storage/vfs
	$(GO) test -race -vet=off -skip 'Crash|TestFaultAtEveryStep' ./storage
	$(GO) test -race -vet=off -skip Calibration ./chaos/maelstrom
	$(GO) test -race -vet=off -skip 'A1|A4|IdleRejoin|Assertions' ./chaos/live

# Only packages without Pebble, whose instrumented build takes minutes.
race-short: ## Run the race detector on fewer packages
	$(GO) test -race -vet=off ./node/host ./node/host/stream ./node/host/grpclink
	$(GO) test -race -vet=off -run Lanes ./storage

drills: ## Simulate every drill once
	$(GO) run ./cmd/drill run --all

live: ## Run the drills over real sockets and files
	$(GO) run ./cmd/drill live --all --jobs 2

sweep: ## Simulate every drill with SEEDS
	$(GO) run ./cmd/drill sweep --seeds $(SEEDS)

replay: ## Explain the run of DRILL with SEED
	$(GO) run ./cmd/drill replay $(DRILL):$(SEED)

bench: ## Measure speed against baselines
	$(GO) run ./cmd/drill bench --quick --figures

world-costs: ## Check the steps and allocations of fixed worlds
	$(GO) run ./scenarios/internal/worldcost $(ARGS) .ci/world-costs.json

extremes: ## Load real daemons at their default limits
	$(GO) build -o bin/lockstep ./cmd/lockstep
	$(GO) run ./cmd/drill extremes --bin bin/lockstep $(ARGS)
	$(if $(ARGS),,$(MAKE) costs)

costs: ## Measure each request with extreme fields
	LOCKSTEP_DEPTH=3 $(GO) test -count=1 -timeout 1h -v ./scenarios/costs -skip TestWorkFollowsItsJob -times -only '$(ONLY)'

growth: ## Check that work does not grow with unrelated tables
	LOCKSTEP_DEPTH=3 $(GO) test -count=1 -timeout 1h -v ./scenarios/costs -run TestWorkFollowsItsJob -times -only '$(ONLY)'
	$(if $(ONLY),,$(GO) test -vet=off -count=1 -timeout 1h -tags explore -run TestGrowthKills ./scenarios/mutants)

bench-peers: ## Compare speed with other brokers
	$(GO) build -o bin/ ./cmd/lockstep ./cmd/drill
	$(GO) build -C chaos/interop -o "$(CURDIR)/bin/sdk-load" ./sdk/load
	$(GO) build -C chaos/interop -o "$(CURDIR)/bin/nats-server" github.com/nats-io/nats-server/v2
	$(GO) build -C chaos/interop -o "$(CURDIR)/bin/benchpeers" ./benchpeers
	mkdir -p out
	bin/benchpeers --lockstep bin/lockstep --drill bin/drill --sdk-load bin/sdk-load --nats-server bin/nats-server --samples out/peers.json $(ARGS)

bench-overload: ## Measure goodput on overloaded links and volumes; needs root
	$(GO) build -o bin/ ./cmd/lockstep
	$(GO) build -C chaos/interop -o "$(CURDIR)/bin/benchoverload" ./benchoverload
	bin/benchoverload $(ARGS) $(or $(SYSTEMS),bin/lockstep rocketmq)

migration: ## Migrate from real RocketMQ daemons and back
	$(GO) build -o bin/ ./cmd/lockstep
	for route in $(ROUTES); do $(GO) run -C chaos/interop ./migration --lockstep "$(CURDIR)/bin/lockstep" --route $$route || exit; done

guest: ## Test deployments in an emulated machine; needs root
	bash .ci/guest $(PARTS)

soak: ## Load and kill real daemons for the time SOAK
	$(GO) build -o bin/ ./cmd/lockstep ./cmd/drill
	bin/drill soak --bin bin/lockstep --duration $(SOAK)

# DEPTH=3 adds the large scopes. The last command puts each mutant that names a scope through its search.
explore: DEPTH ?= 2
explore: ## Search every state of small groups
	$(GO) test -vet=off -count=1 -timeout 2h -v -run TestScopes ./node/controller/internal/explore -depth $(DEPTH)
	$(GO) test -vet=off -count=1 -timeout 2h -v ./node/broker/internal/explore -depth $(DEPTH)
	LOCKSTEP_DEPTH=3 $(GO) test -vet=off -count=1 -v -run TestEverySmallGroup ./node/broker/internal/recovery
	LOCKSTEP_DEPTH=3 $(GO) test -vet=off -count=1 -v ./node/broker/internal/expiry
	LOCKSTEP_DEPTH=$(DEPTH) $(GO) test -vet=off -count=1 -timeout 2h -v -run 'SkipsNothing|EachOtherSkip|HasSubscribed|SkipsAfter' ./node/broker/internal/position
	LOCKSTEP_DEPTH=3 $(GO) test -vet=off -count=1 -run TestSkipsOfSmallStores ./storage
	$(GO) test -vet=off -count=1 -timeout 2h -tags explore -run TestSearchKills ./scenarios/mutants

mutants: ## Check that the drills catch the planted bugs
	$(GO) run ./cmd/drill mutants

# It succeeds if the search finds the stale read of the released v3.6.0.
etcd-raft-bug: ## Find a stale read in etcd-raft v3.6.0
	$(GO) test -C chaos/interop/etcdraft -vet=off -count=1 -timeout 30m -tags raft36

fuzz: ## Run each fuzz target for FUZZTIME
	FUZZTIME=$(FUZZTIME) bash .ci/fuzz

tidy: ## Run vet and the repository's own rules
	$(GO) vet ./...
	$(GO) test -count=1 ./internal/tidy

chaos: ## Inject faults into real processes
	bash .ci/chaos --exercise all

clients: ## Take every stock client through every event; EVENTS, CELLS, PAIRS with SEED, and PAGE narrow or keep it
	bash chaos/interop/run --matrix --events '$(EVENTS)' --cells '$(CELLS)' --pairs $(or $(PAIRS),0) --seed $(or $(SEED),1) --page '$(if $(PAGE),$(abspath $(PAGE)))'

# Every line runs, so that one failure hides no other.
interop: ## Run released clients through failovers
	failed=0; run() { echo "chaos/interop/run $$*"; bash chaos/interop/run "$$@" || failed=1; }; \
	run; \
	run -- --restart; \
	run -- --mode classic --replicas 2 --restart; \
	run -- --mode dledger; \
	run --features rocketmq,mqadmin; \
	run --features steady,controller,proxy,classic,dledger; \
	run --features tls,acl; \
	run --features namespace,python,python-proxy,rocketmq-namespace,rocketmq-python; \
	run --features rocketmq-sdk; \
	run --features sdk,sdk-tls,sdk-acl; \
	run --features sdk-nginx; \
	run --features sdk-kills; \
	$(MAKE_COMMAND) migration ROUTES="controllers-first brokers-first" && exit $$failed

maelstrom: ## Run the Maelstrom node under the stand-in
	bash .ci/maelstrom
