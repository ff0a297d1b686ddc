# What a release needs: its packages, and the long checks.

.PHONY: dist installed check-deep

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

# The lengths of the campaigns.
SIMTIME ?= 1h
SQLITETIME ?= 10m
DEEPCHAOS ?= 300
DEEPKAFKATIME ?= 5m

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
deep-nodes:: ; $(MAKE) upgrade RELEASED=b2690de0 UPGRADE=out/upgrade-0.7
deep-nodes:: ; $(MAKE) upgrade RELEASED=f2d244ae UPGRADE=out/upgrade-0.6
deep-nodes:: ; $(MAKE) upgrade RELEASED=521bfe27 UPGRADE=out/upgrade-0.5
deep-nodes:: ; $(MAKE) upgrade RELEASED=9e644c3d UPGRADE=out/upgrade-0.4
deep-nodes:: ; $(MAKE) upgrade RELEASED=2bf5c36 UPGRADE=out/upgrade-0.1
deep-nodes:: ; cd bench/sqlite && go run . -for $(SQLITETIME)

deep-pods deep-kafka: export TESTLEVEL = release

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
