# `make help` lists the targets. `build`, `test` and `check` need only Go.

SMOKE    ?= Overview|Fetch|Commit/memory|Commit/disk|Commit/replicated/flush=3ms/writers
SEEDS    ?= 1-20
FUZZTIME ?= 60s
SOAK     ?= 600
CHAOS    ?= 60
CHAOSSEED ?= 1
SIMSEEDS ?= 1-2000
MEMBERSEEDS ?= 1-300
PROGRAMSEEDS ?= 1-300
SIMTIME  ?= 1h
SQLITETIME ?= 10m
DEEPCHAOS ?= 300
DEEPKAFKATIME ?= 5m
RELEASED ?= b2690de0
UPGRADE  := out/upgrade
SINCE    ?= HEAD
PARALLEL ?= 2
MPICC    ?= mpicc
MPIEXEC  ?= mpiexec
MODULES  := $(dir $(shell find . -name go.mod -not -path './tools/*' -not -path './out/*'))
# bench/sqlite has no tests, and takes long to compile. make lint compiles it.
TESTED   := $(filter-out ./bench/sqlite/,$(MODULES))
# These modules only wrap other projects, whose libraries take long to download and compile.
WRAPPERS := ./impl/registry/cloud/ ./bench/quorums/

# The limits of this machine or container. Go knows the usable CPUs. MEMORY is in MiB, and is assumed where Linux's files are missing.
PLAN     := ./internal/shared/testlevel/plan
CPUS     ?= $(shell go run $(PLAN) cpus)
MEMORY   := $(shell cat /proc/meminfo /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null | \
	awk '/^MemTotal:/ { mib = $$2 / 1024 } /^[0-9]+$$/ && $$1 / 1048576 < mib { mib = $$1 / 1048576 } END { print mib ? int(mib) : 16384 }')
# least evaluates two expressions, and returns the lower result.
least = $(shell a=$$(($(1))) b=$$(($(2))); echo $$((a < b ? a : b)))
TOOLMEMORY := $(call least,3072,$(MEMORY) / 3)

# The compiler and the linters allocate mostly short-lived memory, so collecting garbage
# less often saves a quarter of the time.
build first-checker dist installed lint gofmt vet staticcheck govulncheck systems test test-merge wrappers race: export GOGC ?= 800
build first-checker dist installed lint gofmt vet staticcheck govulncheck systems test test-merge wrappers race: export GOMEMLIMIT ?= $(TOOLMEMORY)MiB

.DEFAULT_GOAL := help
.PHONY: help api build first-checker wrappers check check-deep mpi distributed prove covered chaos upgrade crash test test-merge test-release race bench trace simulate demo five soak walk defects edits nearby interop kafka deploy clients tla peers quorums figures pictures systems dist installed lint gofmt vet staticcheck govulncheck fuzz clean

# The groups of `make help`. A target with a ## comment that is in none of them is listed under "Other".
HELP := Build and try: help build demo mpi dist clean;
HELP += Before a commit: lint test check wrappers race api systems nearby;
HELP += Longer checks: test-merge test-release check-deep prove covered simulate trace five walk crash soak chaos upgrade defects edits fuzz;
HELP += Checks that need other programs: interop kafka clients tla deploy distributed installed;
HELP += Measurements and pictures: bench peers quorums figures pictures;

help: ## List the targets
	@awk -F ':.*## ' -v groups='$(HELP)' '/^[a-z-]+:.*## / { text[$$1] = $$2; all = all " " $$1 } \
	END { n = split(groups " Other:" all, group, "; "); for (i = 1; i <= n; i++) { \
		split(group[i], part, ": "); title = (i > 1 ? "\n" : "") part[1] ":\n"; m = split(part[2], name, " "); \
		for (j = 1; j <= m; j++) if (name[j] in text) { printf "%s  make %-11s %s\n", title, name[j], text[name[j]]; title = ""; delete text[name[j]] } } }' $(MAKEFILE_LIST)

build: ## Build the commands into bin/
	go build -o bin/ ./cmd/...

mpi: ## Build bin/mpi/quorate, whose check runs under mpiexec (needs MPICC, default mpicc)
	CGO_ENABLED=1 CC=$(MPICC) go build -tags mpi -o bin/mpi/ ./cmd/quorate

distributed: ## Test searches on real MPI ranks (needs MPICC and MPIEXEC)
	CGO_ENABLED=1 CC=$(MPICC) MPIEXEC='$(MPIEXEC)' go test -tags mpi -count=1 $(TESTFLAGS) ./checker/internal/mpi

# brief runs a command and prints one line. It prints the command's output if that fails, or with DETAILS=1.
# It keeps the command's count of goals for the last screen.
brief = @printf '%-48s' '$(1)'; out=$$($(2) 2>&1) && echo ok || { echo FAILED; printf '%s\n' "$$out"; exit 1; }; \
	$(if $(DETAILS),printf '%s\n' "$$out";) printf '%s\n' "$$out" | sed -n 's/^goals reached://p' >> out/goals.txt
# both runs two commands at once, and fails if either does.
both = { $(1) & first=$$!; $(2); second=$$?; wait $$first && [ $$second = 0 ]; }

# The specification is built first, so that its first verdict shows while the rest compiles.
first-checker:
	go build -o bin/first/ ./spec/quorate/kraft

# The rest of a passing report is for someone who edits the specification.
first_verdict = if report=$$(bin/first/kraft check -model election 2>&1); \
	then printf '%s\n' "$$report" | sed -n 's/^ *\([0-9,]*\) distinct states.*/No guarantee is broken in any of its \1 states./p'; \
	else printf '%s\n' "$$report"; false; fi

check: first-checker ## Check models, bugs, and fresh and stored runs, and smoke-test the benchmarks: 3 to 7 minutes
	@mkdir -p out
	@echo 'While the programs compile, the checker tries every order of events in two elections among three nodes.'
	@$(call both,$(MAKE) -s build,$(first_verdict))
	@echo 'Next come all small models, then known bugs, then runs of the programs. A summary follows.'
	bin/quorate check -summary out/guarantees.txt $(if $(DETAILS),-details)
	$(call brief,known bugs; benchmark smoke test,$(call both,bin/quorate bugs,go test -vet=off -run '^$$' -bench '$(SMOKE)' -benchtime 0.5s ./bench))
	@rm -rf out/check out/goals.txt
	$(call brief,kraftd on the disks of models; interruptions,bin/tracegen sim -programs starts -check -all-met -seeds 1-4 -parallel 2 -out out/check/starts)
	$(call brief,the core in each step of small models,TESTLEVEL=merge go test -vet=off -count=1 -short -v -run TestWalk ./traces/modelbased)
	$(call brief,fresh runs of the core,bin/tracegen sim -check -seeds 1-40 -parallel 2 -shrink 0 -out out/check/core)
	$(call brief,fresh runs of the core with voter changes,bin/tracegen sim -check -members -seeds 1-40 -parallel 2 -shrink 0 -out out/check/members)
	$(call brief,fresh runs of kraftd and embedded nodes,bin/tracegen sim -programs all -check -all-met -seeds 1-18 -parallel 2 -shrink 0 -out out/check)
	$(call brief,fresh runs with damaged disks,bin/tracegen sim -programs all -check -all-met -damage -ticks 15000 -seeds 1-18 -parallel 2 -shrink 0 -out out/check/damage)
	$(call brief,time without service after faults,TESTLEVEL=quick go test -vet=off -count=1 -run '^TestTable' ./internal/simulation/outages)
	$(call brief,recorded runs,bin/quorate trace check -hidden 0 traces/recorded)
	$(call brief,recorded histories,bin/quorate history check traces/recorded)
	@cat out/guarantees.txt
	@echo "check: all pass. Goals that the code reaches:$$(sort -r out/goals.txt | paste -s -d , -)."
	@echo 'check: not covered: larger models (make check-deep), the proof (make prove), more runs (make simulate trace), and docs/architecture.md, "What is not here".'

# The nightly workflow runs each part as a job of its own.
DEEP := deep-models test-release deep-simulation deep-nodes deep-interop deep-suite deep-kafka deep-pods fuzz
.PHONY: $(DEEP) deep-coverage
check-deep: ## Run what a release needs beyond .ci/run: large models, long tests and simulations (SIMTIME), Kafka, pods and fuzzing
	$(MAKE) -k -j1 $(DEEP)

# A part has one double-colon rule for each check, so that make -k continues after a failure.
deep-models:: build; bin/quorate check -deep -details
deep-models:: build; bin/quorate live -model live-kafkasql-a-lock -set unread=6
deep-models:: build; bin/quorate bugs
deep-models:: build; bin/quorate prove -deep
deep-models:: build; bin/quorate prove -smt -solver cvc5
deep-models:: build; bin/quorate prove -refine -deep

# This is a part of test-release.
deep-coverage:
	$(MAKE) test-release PACKAGES='./spec/... ./checker/...'

deep-simulation:: ; $(MAKE) defects
deep-simulation:: ; $(MAKE) simulate EXACT=1 SIMFLAGS='-for $(SIMTIME)'
deep-simulation:: build; bin/tracegen sim -programs all -check -exact -all-met -seeds 1001-4000 -parallel $(PARALLEL) -out out/simulated/paths
deep-simulation:: build; bin/tracegen sim -programs discovery -check -all-met -seeds 1001-1500 -parallel $(PARALLEL) -out out/simulated
deep-simulation:: build; bin/tracegen sim -programs volumes -check -all-met -seeds 1001-1500 -parallel $(PARALLEL) -out out/simulated

deep-nodes:: ; CGO_ENABLED=1 TESTLEVEL=merge $(MAKE) race TESTFLAGS='-short=false -timeout 2h'
deep-nodes:: ; $(MAKE) soak
deep-nodes:: ; $(MAKE) chaos CHAOS=$(DEEPCHAOS)
deep-nodes:: ; $(MAKE) upgrade
deep-nodes:: ; $(MAKE) upgrade RELEASED=f2d244ae UPGRADE=out/upgrade-0.6
deep-nodes:: ; $(MAKE) upgrade RELEASED=521bfe27 UPGRADE=out/upgrade-0.5
deep-nodes:: ; $(MAKE) upgrade RELEASED=9e644c3d UPGRADE=out/upgrade-0.4
deep-nodes:: ; $(MAKE) upgrade RELEASED=2bf5c36 UPGRADE=out/upgrade-0.1
deep-nodes:: ; cd bench/sqlite && go run . -for $(SQLITETIME)

deep-pods deep-kafka crash walk: export TESTLEVEL = release

# Several tests compare kraftd with this release of Kafka, and skip others.
QUORATE_KAFKA_VERSION ?= 4.4.0
DEEPINTEROP = TESTLEVEL=release QUORATE_KAFKA_VERSION=$(QUORATE_KAFKA_VERSION) go test -tags interop -count=1 -timeout 3h -v ./interop
deep-interop:
	$(DEEPINTEROP)

# Many of Kafka's tests depend on timing. A second run repeats only those that failed, one at a time.
SUITE = $(DEEPINTEROP) -run '^TestSuite$$' -suite "$(CURDIR)/out/suite"
deep-suite:: ; rm -rf out/suite out/restarts out/operations out/scenarios out/injected
deep-suite:: ; $(SUITE) || $(SUITE) -suite.workers 1
deep-suite:: ; $(DEEPINTEROP) -run TestDoctorDuringRestarts -doctor.dir "$(CURDIR)/out/restarts"
deep-suite:: ; $(DEEPINTEROP) -run TestDoctorOnOperations -doctor.dir "$(CURDIR)/out/operations"
deep-suite:: ; $(DEEPINTEROP) -run 'TestDoctor(Record|Score)' -doctor.runs 1 -doctor.dir "$(CURDIR)/out/scenarios"
deep-suite:: ; $(DEEPINTEROP) -run TestInject -doctor.seeds 10 -doctor.dir "$(CURDIR)/out/injected"

deep-pods:
	$(MAKE) deploy
	@[ -n "$$KAFKA_HOME" ] || { echo 'deep-pods: no broker has used the pods: set KAFKA_HOME to an unpacked release of Kafka'; exit 1; }

deep-kafka:
	$(MAKE) kafka KAFKA=3.9.0,4.0.0,4.1.0,4.2.0,latest KAFKATIME=$(DEEPKAFKATIME)

prove: build ## Prove safety for any size with z3 or cvc5 (SOLVERS=z3,cvc5 for both)
	bin/quorate prove -smt $(if $(SOLVERS),-solver $(SOLVERS))

covered: ## Check that prove -refine runs every branch of spec/kraft, or that a reason is listed
	TESTLEVEL=merge go test -count=1 -v -run TestCoverage ./internal/proof/kraftproof

# Crashes at every operation of every case, with any subset of the unflushed data surviving.
crash: ## Crash-test storage at every operation, including the removal of two segments at once
	@go test -count=1 -v -timeout 30m -run 'TestEvery(Crash|Flush|Failure)' ./impl/log && \
	go test -count=1 -v -timeout 30m -run 'TestEvery(Crash|Flush|Failure)' ./impl/snapshot ./impl/driver ./impl/quorumstate ./impl/metaprops

walk: ## Run the replica's model-based tests on larger models than make test
	go test -count=1 -v -timeout 2h -run TestWalk ./traces/modelbased

soak: build ## Kill and restart three nodes under load for SOAK seconds, with snapshots, and validate the run
	rm -rf out/soak
	bin/tracegen run -nodes 3 -seconds $(SOAK) -crashes $$(($(SOAK) / 4)) -workers 6 -snapshot-bytes 16000 -calls -out out/soak
	bin/quorate trace check -hidden 0 out/soak
	bin/quorate history check out/soak

chaos: build ## Inject kills, pauses, network faults and full disks for CHAOS seconds, and validate the run
	rm -rf out/chaos
	bin/tracegen run -nodes 3 -seconds $(CHAOS) -crashes $(CHAOS) -faults all -workers 6 -snapshot-bytes 16000 -seed $(CHAOSSEED) -out out/chaos
	bin/quorate trace check -hidden 0 out/chaos
	bin/quorate history check out/chaos

# The first two releases have no impl/replicated.
upgrade: build ## Switch three nodes under load between the release (RELEASED) and this version, and validate the run
	rm -rf $(UPGRADE) out/released && mkdir -p $(UPGRADE) out/released
	git archive $(RELEASED) | tar -x -C out/released
	cd out/released && go build -o ../../$(UPGRADE)/tracegen ./cmd/tracegen && rm -r ../released
	bin/tracegen run -nodes 3 -seconds 20 -crashes 20 -workers 6 -snapshot-bytes 16000 -other $(UPGRADE)/tracegen -out $(UPGRADE)
	bin/quorate trace check -hidden 0 $(UPGRADE)
	bin/quorate history check $(UPGRADE)
	$(if $(filter 2bf5c36 e1c7505,$(RELEASED)),,go test -tags released -count=1 -run TestMixedCluster ./impl/replicated -released $(RELEASED))

# Many tests wait for processes and disks, so two packages per CPU are tested at once, if each has a GiB. The other
# modules get half of the memory. They run in the background, and their output is printed last.
# with_tla compiles the tracing hooks of etcd's raft.
# make lint runs go vet. The packages are compiled first, or else the modules would compile the same ones at once.
# On a busy machine, the slowest package needs more than the ten minutes that Go allows by default.
# With the compiler's GOGC, tests would take four times the memory, and hardly less time. The user's own settings apply to both.
JOBS ?= $(call least,2 * $(CPUS),($(MEMORY) + 1023) / 1024)
TESTGOGC := $(or $(GOGC),200)
USERLIMIT := $(GOMEMLIMIT)
TESTLIMIT = $(or $(USERLIMIT),$(call least,3072,$(MEMORY) / 2 / $(JOBS))MiB)
TEST = GOMEMLIMIT=$(TESTLIMIT) GOGC=$(TESTGOGC) go test -toolexec 'env GOGC=$(GOGC)' -vet=off -timeout=20m -p=$(JOBS)
test: ## Run the quick tests, except those of make wrappers (for example, TESTFLAGS=-v)
	@mkdir -p out; go list -e -export ./... github.com/stretchr/testify/require >/dev/null; \
	(rc=0; for m in $(filter-out ./ $(WRAPPERS),$(TESTED)); do (cd $$m && $(TEST) $(TESTFLAGS) -tags with_tla ./...) || rc=1; done; exit $$rc) >out/test-others 2>&1 & \
	rc=0; $(TEST) $(TESTFLAGS) ./... || rc=1; wait $$! || rc=1; cat out/test-others; exit $$rc

# added_by runs the tests that a level adds or extends, with a command: in PACKAGES, or else in all modules.
added_by = go build -o bin/tools/ $(PLAN) || exit 1; \
	rc=0; for m in $(if $(PACKAGES),./,$(TESTED)); do (cd $$m; \
		tests=$$("$(CURDIR)/bin/tools/plan" $(1) -find -tags with_tla $(or $(PACKAGES),./...)) || exit 1; \
		[ -z "$$tests" ] || TESTLEVEL=$(1) $(2) -tags with_tla $(TESTFLAGS) $$tests) || rc=1; done; exit $$rc

# .ci/run has the steps printed and covered for the tests that are skipped here.
test-merge: ## Run the tests that the merge level adds to make test (PACKAGES=./impl/... selects some)
	@$(call added_by,merge,$(TEST) -skip '^TestPrintedCommands|^TestCoverage$$')

test-release: ## Run the tests that the release level adds to those, for hours (PACKAGES)
	@$(call added_by,release,go test -count=1 -v -timeout 4h -p=1)

wrappers: ## Test the modules that wrap cloud stores and the peers of benchmarks
	@rc=0; for m in $(WRAPPERS); do (cd $$m && $(TEST) $(TESTFLAGS) ./...) || rc=1; done; exit $$rc

# make race tests each package that starts goroutines, and those that the checker's workers and the node's loop call.
# It selects from the packages of a module, so one that cannot be loaded fails the target. Slow tests honour -short;
# check-deep runs them too.
CONCURRENT = case $$package in ./checker/internal/* | ./checker/examples/elect | ./impl/node/*) ;; \
	*) grep -qE --exclude='*_test.go' '^[[:space:]]*go [a-z]|\.Go\(|AfterFunc\(' $$package/*.go ;; esac
# .ci/run replaces RACE, to compile the tests in advance.
RACE = $(TEST) -race -short $(TESTFLAGS)
race: export TESTLEVEL ?= merge
race: ## Test the concurrent packages of every module with the race detector
	@if [ "$$(go env CGO_ENABLED)" != 1 ]; then echo 'race: SKIPPED: the race detector needs cgo and a C compiler'; exit 0; fi; \
	rc=0; for m in $(TESTED); do (cd $$m; packages=; \
		all=$$(go list -f '.{{slice .ImportPath (len .Module.Path)}}' ./...) || exit 1; \
		for package in $$all; do if $(CONCURRENT); then packages="$$packages $$package"; fi; done; \
		[ -z "$$packages" ] || $(RACE) $$packages) || rc=1; done; exit $$rc

bench: ## Run all benchmarks
	go test -run '^$$' -bench . -benchmem ./bench/...

trace: build ## Record and validate simulated (SEEDS=1-20) and real runs
	rm -rf out/sim out/real
	bin/tracegen sim -quiet -seeds $(SEEDS) -out out/sim
	bin/tracegen run -nodes 3 -crashes 3 -seconds 10 -out out/real
	bin/quorate trace check -hidden 0 out/sim
	bin/quorate trace check out/real
	bin/quorate history check out/sim
	bin/quorate history check out/real

simulate: build ## Simulate the programs (PROGRAMSEEDS=1-300, EXACT=1) and the core (SIMSEEDS=1-2000, MEMBERSEEDS=1-300), and validate each run
	rm -rf out/simulated
	bin/tracegen sim -check -programs all -seeds $(PROGRAMSEEDS) $(if $(EXACT),-exact -twice 25) -parallel $(PARALLEL) $(SIMFLAGS) -out out/simulated
	bin/tracegen sim -check -programs all -damage -ticks 15000 -seeds $(PROGRAMSEEDS) -parallel $(PARALLEL) -out out/simulated/damage
	bin/tracegen sim -check -programs starts -all-met -seeds 5-8 -parallel $(PARALLEL) -out out/simulated
	bin/tracegen sim -check -programs discovery -all-met -seeds 1-40 -parallel $(PARALLEL) -out out/simulated
	bin/tracegen sim -check -programs volumes -all-met -seeds 1-28 -parallel $(PARALLEL) -out out/simulated
	bin/tracegen sim -check -seeds $(SIMSEEDS) -twice 50 -all-met -pairs -parallel $(PARALLEL) $(SIMFLAGS) -out out/simulated
	bin/tracegen sim -check -members -seeds $(MEMBERSEEDS) -twice 50 -all-met -pairs -parallel $(PARALLEL) -out out/simulated
	bin/tracegen sim -check -slow-links -seeds 1-100 -twice 50 -parallel $(PARALLEL) -out out/simulated
	bin/tracegen sim -check -members -begins-static -seeds 1-100 -parallel $(PARALLEL) -out out/simulated

pictures: build ## Regenerate the pictures of the manual
	-bin/quorate check -model election -drop-guard BecomeLeader.HasMajority -workers 1 -format svg -o docs/images/two-leaders.svg
	bin/quorate metadata check -format html -o bin/partitions.html traces/metadatalog/testdata/snapshots
	{ sed -n 's|<svg |<svg xmlns="http://www.w3.org/2000/svg" |p' bin/partitions.html; sed -n '/<style>/,/<\/style>/p' bin/partitions.html; \
	  sed '1,/<svg /d; /<\/svg>/q' bin/partitions.html; } >docs/images/partitions.svg

demo: build ## Show failover, a snapshot and disk replacement on three local nodes; with Java, add Kafka brokers
	go build -o bin/ ./examples/configs ./examples/brokers
	examples/quickstart.sh
	@printf '\n== brokers of Apache Kafka\n'
	bin/brokers -dir out/demo/brokers

five: ## Validate one real run covering election, commit, bootstrap, snapshot and cluster-id discovery
	go test -count=1 -v -run TestFiveConcerns ./cmd/kraftd/scenarios

defects: build ## Skip each flush, break each core rule, and show which check catches it
	bin/quorate defects

# Results are kept in out/edits, and a second run resumes from them.
edits: ## Mutation-test the specification and the core (EDITFLAGS='-module election')
	go run ./bench/edits $(EDITFLAGS)

nearby: ## Mutation-test the specification lines you changed (SINCE=HEAD)
	go run ./bench/edits -changed $(SINCE)

# Maven downloads Kafka's jars into a cache (docs/interop.md). Missing dependencies are reported.
interop: ## Test files and nodes against Apache Kafka (needs Java and Maven)
	go vet -tags interop ./interop
	go test -tags interop -count=1 -timeout 25m -v ./interop

KAFKA ?= latest
KAFKATIME ?= 1m
kafka: ## Test Kafka's own Raft code (KAFKA=4.1.0,latest and KAFKATIME; needs a JDK and Maven)
	go test -tags interop -count=1 -timeout 2h -v ./internal/kafkatest -kafka $(KAFKA) -kafka.time $(KAFKATIME)

# It needs helm, kubectl, kube-apiserver, etcd, prometheus and promtool in PATH (.ci/kubernetes). Real pods also need
# root, kubelet, kube-controller-manager, kube-scheduler, coredns, containerd, runc and the CNI plug-ins.
deploy: ## Test the Helm chart and the alert rules, all on real pods with TESTLEVEL=release (needs Kubernetes's tools and Prometheus)
	go test -tags deploy -count=1 -timeout 3h -v ./packaging

# pip, npm and Maven download packages into a cache (docs/registry.md). Missing dependencies are reported.
clients: ## Test the registry against Python and JavaScript clients and reference schema checkers
	cd impl/registry && go vet -tags interop ./interop && go test -tags interop -count=1 -timeout 12m -v ./interop

# Pass TLC as TLA2TOOLS=/path/to/tla2tools.jar.
tla: build ## Cross-check the specification against its TLA+ version with TLC (TLA2TOOLS=jar, TLAFLAGS)
	go run ./bench/tla -jar "$(TLA2TOOLS)" $(TLAFLAGS)

peers: build ## Compare with Spin, rumur and TLC on small protocols (PEERFLAGS=-quick; -install runs apt-get)
	go run ./bench/peers -jar "$(TLA2TOOLS)" $(PEERFLAGS)

QUORUMFLAGS ?= -workloads table -n 6 -for 1s
quorums: ## Compare commits and reads with dragonboat and etcd's raft (QUORUMFLAGS=-h lists more)
	cd bench/quorums && go run -tags dragonboat,etcdwal . $(QUORUMFLAGS)

# Each figure is measured together with a peer or a baseline, so that machines can be compared.
figures: build ## Rerun the measurements of docs/benchmarks.md, in half an hour (TLA2TOOLS=jar adds TLC)
	go run ./bench/peers -jar "$(TLA2TOOLS)" $(PEERFLAGS)
	if [ -n "$(TLA2TOOLS)" ]; then go run ./bench/tla -jar "$(TLA2TOOLS)" -models prevote-exchanges,flush,upgrade; fi
	rm -rf out/million
	bin/tracegen sim -seeds 5 -voters 3 -observers -1 -ticks 100000000 -steps 1010000 -out out/million
	GOMAXPROCS=1 bin/quorate trace check -stats out/million
	go test -run '^$$' -bench 'Validate|Decode' ./bench
	bin/quorate trace hard -seeds 1-200
	bin/quorate trace hard -seeds 1-200 -everywhere
	go test -run '^$$' -bench 'TraceCost|Workers|BytesPerState' -benchtime 1x ./bench
	$(MAKE) quorums

# Types are checked from source, because compiling all imports takes minutes for each system.
systems: bin/tools/vet ## Run go vet for the other supported operating systems
	GOOS=darwin GOARCH=arm64 bin/tools/vet ./...
	cd impl/registry && GOOS=darwin GOARCH=arm64 $(CURDIR)/bin/tools/vet ./...
	@for s in freebsd openbsd netbsd; do echo $$s; GOOS=$$s GOARCH=amd64 bin/tools/vet ./cmd/... ./impl/kraftd ./impl/lock ./impl/node/... || exit 1; done
	GOOS=windows GOARCH=amd64 bin/tools/vet ./cmd/quorate

# Needs goreleaser and help2man. The image needs docker: packaging/Dockerfile. The programs contain Go's standard
# library, so they are built with the newest patch of the release in go.mod, which Go downloads if necessary.
DISTGO ?= $(or $(shell go list -m -f 'go{{.Version}}' go@patch),$(error cannot look up the newest patch of Go: set DISTGO=local to use the installed one))
dist: ## Build archives, packages and checksums into out/dist (SYSTEMS=linux builds only for Linux)
	@mkdir -p out
	sed '$(if $(SYSTEMS),s/goos: \[.*\]/goos: [$(SYSTEMS)]/; s/goarch: \[.*\]/goarch: [$(shell go env GOARCH)]/)' .goreleaser.yaml > out/goreleaser.yaml
	VERSION=$$(cat internal/shared/version/VERSION) GOTOOLCHAIN=$(DISTGO) goreleaser release --snapshot --clean --skip=docker -f out/goreleaser.yaml

installed: ## Test installation from archives, packages and this clone's git URL
	$(MAKE) dist SYSTEMS=linux DISTGO=local
	packaging/try.sh

lint: gofmt vet staticcheck govulncheck ## Run gofmt, go vet, staticcheck and govulncheck

gofmt:
	@out=$$(gofmt -l .); if [ -n "$$out" ]; then echo "gofmt: not formatted:"; echo "$$out"; exit 1; fi

vet:
	@for m in $(MODULES); do (cd $$m && go vet -tags with_tla ./...) || exit 1; done

staticcheck: bin/tools/staticcheck
	@for m in $(MODULES); do (cd $$m && $(CURDIR)/bin/tools/staticcheck ./...) || exit 1; done
	@bin/tools/staticcheck -tags interop,deploy,released ./interop ./packaging ./internal/kafkatest ./impl/replicated
	@cd impl/registry && $(CURDIR)/bin/tools/staticcheck -tags interop ./interop

# A scan of a small package tests whether the vulnerability database is reachable. If it is not, the same
# reports are fetched from a module proxy; without either, the check is skipped. Findings in only the
# standard library depend on the Go toolchain, so they are printed but do not fail the target. The
# registry is scanned through its cloud command, which imports all of it. A scan of the calls takes minutes,
# so it runs only if the scan of the imports finds a vulnerable package in another module.
govulncheck: bin/tools/govulncheck
	@m=.; db=; scan() { bin/tools/govulncheck -C $$m $$db $$1 2>&1; }; \
	case "$$(scan ./docs/models)" in *'fetching vulnerabilities'*) \
		dir=$$(GOWORK=off GOFLAGS=-mod=mod go mod download -json golang.org/x/vulndb@latest 2>/dev/null | sed -n 's/.*"Dir": "\(.*\)".*/\1/p'); \
		if [ -z "$$dir" ]; then echo 'govulncheck: SKIPPED: no vulnerability database'; exit 0; fi; \
		rm -rf out/vulndb; GOWORK=off go -C tools run ./vulndb "$$dir" "$(CURDIR)/out/vulndb" || exit 1; \
		db="-db file://$(CURDIR)/out/vulndb" ;; esac; \
	for m in ./ ./impl/registry/cloud/; do out=$$(scan '-scan package ./...'); rc=$$?; \
	case "$$out" in *' Module: '*) out=$$(scan ./...); rc=$$? ;; esac; \
	case "$$rc $$out" in 0*) echo "$$m: $$out" ;; \
	*' Module: '*) echo "$$m: $$out"; exit 1 ;; \
	3*' Standard library'*) \
		echo "$$out" | grep -E '^Vulnerability|Found in|Fixed in'; echo "govulncheck: $$(go version) has these vulnerabilities; upgrade Go to fix them" ;; \
	*) echo "$$m: $$out"; exit $$rc ;; esac; done

api: ## Compare the Go API with those of the releases
	GOWORK=off go -C tools test ./api
	GOWORK=off go -C tools build -o ../bin/tools/ ./api
	bin/tools/api testdata/api/*.txt.gz

bin/tools/%: tools/go.mod tools/go.sum
	GOWORK=off go -C tools build -o ../bin/tools/ tool

fuzz: ## Run every fuzz target for FUZZTIME, continuing after failures
	@rc=0; for d in $$(for m in $(MODULES); do (cd $$m && go list -f '{{.Dir}}' ./...); done); do \
		for f in $$(grep -shoE '^func Fuzz[[:alnum:]]+' $$d/*_test.go | sed 's/^func //'); do \
		echo "fuzz: $${d#$(CURDIR)/} $$f"; \
		(cd $$d && go test -run '^$$' -fuzz "^$$f\$$" -fuzztime $(FUZZTIME) .) || rc=1; done; done; exit $$rc

clean: ## Remove build output and recorded runs
	rm -rf bin out
