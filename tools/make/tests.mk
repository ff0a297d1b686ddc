# How Go tests are run, and those beyond `make test`. CONTRIBUTING.md explains the levels.

.PHONY: test-packages stale-faults test-merge test-release repeat wrappers race reach caught five crash walk fuzz edits nearby

# Many tests wait for processes and disks, so two packages per CPU are tested at once, if each has a GiB.
JOBS ?= $(call least,2 * $(CPUS),($(MEMORY) + 1023) / 1024)
# With the compiler's GOGC, tests would take four times the memory, and hardly less time. The user's own settings apply to both.
TESTGOGC := $(or $(GOGC),200)
USERLIMIT := $(GOMEMLIMIT)
# The other modules are tested at the same time, and get half of the memory.
TESTLIMIT = $(or $(USERLIMIT),$(call least,3072,$(MEMORY) / 2 / $(JOBS))MiB)
# make lint runs go vet. On a busy machine, the slowest package needs more than the ten minutes that Go allows by default.
TEST = GOMEMLIMIT=$(TESTLIMIT) GOGC=$(TESTGOGC) go test -toolexec 'env GOGC=$(GOGC)' -vet=off -timeout=20m -p=$(JOBS)

# These two are steps of make verdict.
test-packages:
	@$(call in_modules,$(MODULES)) env $(TEST) $(TESTFLAGS) $(PACKAGES)

stale-faults:
	@TESTLEVEL=merge $(TEST) -count=1 -run TestNoFaultIsStale ./internal/conformance/defects

# added_by runs the tests that a level adds or extends, with a command: in PACKAGES, or else in all modules.
# echo lets the shell expand PACKAGES before it becomes one argument.
added_by = go build -o bin/tools/ $(PLAN) && $(call in_modules,$(if $(PACKAGES),./,$(TESTED))) \
	$(call script,test-level) "$(CURDIR)/bin/tools/plan" $(1) "$$(echo $(or $(PACKAGES),./...))" $(2) -tags with_tla $(TESTFLAGS)

# Of the tests that are skipped here, make check runs the walk, and .ci/run has the step printed for the others.
test-merge: ## Run the tests that the merge level adds to make test (PACKAGES=./impl/... selects some)
	@$(call added_by,merge,$(TEST) -skip '^TestPrintedCommands|^TestWalk$$')

test-release: ## Run the tests that the release level adds to those, for hours (PACKAGES)
	@$(call added_by,release,go test -count=1 -v -timeout 4h -p=1)

# The runs are each other's load: JOBS of them run at once.
REPEATS ?= 10
repeat: ## Repeat the tests that start processes or use the real clock, under load (REPEATS=10, PACKAGES, TESTLEVEL)
	@go build -o bin/tools/ $(PLAN)
	@GOMEMLIMIT=$(TESTLIMIT) GOGC=$(TESTGOGC) $(call script,repeat) $(REPEATS) $(JOBS) \
		'$(if $(PACKAGES),./,$(TESTED))' $(or $(PACKAGES),./...)

wrappers: ## Test the modules that wrap cloud stores, bbolt, SQLite, etcd's raft and the peers of benchmarks
	@$(call in_modules,$(WRAPPERS)) env $(TEST) $(TESTFLAGS) ./...
	@cd checker/examples/etcdraft && $(TEST) -tags with_tla -run TestModel $(TESTFLAGS) ./...

# Slow tests honour -short; check-deep runs them too. .ci/run replaces RACE, to compile the tests in advance.
RACE = $(TEST) -race -short -exec "$(call script,race-exec)" $(TESTFLAGS)
race: export TESTLEVEL ?= merge
race: ## Test the concurrent packages of every module with the race detector (PACKAGES selects some)
	@$(call script,race) '$(if $(PACKAGES),./,$(TESTED))' '$(or $(PACKAGES),./...)' $(RACE)

# The steps are those of check-impl. Those that STEPS does not match keep their last result.
# The core's walk also lists the known bugs that would change none of its steps.
# COUNTED is the directory out/check/steps of a make check with COUNTERS. Then no step is repeated.
reach: ## Measure what the judged runs of make check reach, and list what is missing (STEPS=pattern repeats only some)
	go run ./bench/reach -steps $(call quoted,$(STEPS)) $(if $(COUNTED),-counted $(call quoted,$(COUNTED)))

# An edit of the source replaces some mutations of the sample, and runs vary. So the least number is ten below the 88 of seed 1.
CAUGHTFLAGS ?= -least 78
caught: ## Count how many of 200 mechanical mutations make check-impl and the packages' tests catch, in half an hour (CAUGHTFLAGS='-seed 3')
	go run ./bench/reach -mutations 200 $(CAUGHTFLAGS)

five: ## Validate one real run covering election, commit, bootstrap, snapshot and cluster-id discovery
	go test -count=1 -v -run TestFiveConcerns ./cmd/kraftd/scenarios

crash walk: export TESTLEVEL = release

# Crashes at every operation of every case, with any subset of the unflushed data surviving.
crash: ## Crash-test storage at every operation, including the removal of two segments at once
	@go test -count=1 -v -timeout 30m -run 'TestEvery(Crash|Flush|Failure)' ./impl/log && \
	go test -count=1 -v -timeout 30m -run 'TestEvery(Crash|Flush|Failure)' ./impl/snapshot ./impl/driver ./impl/quorumstate ./impl/metaprops

walk: ## Run the replica's model-based tests on larger models than make test
	go test -count=1 -v -timeout 2h -run 'TestWalk|TestRandomPaths' ./internal/conformance/modelbased

FUZZTIME ?= 60s
fuzz: ## Run every fuzz target for FUZZTIME, continuing after failures (PACKAGES)
	@$(call in_modules,$(if $(PACKAGES),./,$(MODULES))) $(call script,fuzz) "$(CURDIR)" $(FUZZTIME) $(or $(PACKAGES),./...)

# Results are kept in out/edits, and a second run resumes from them.
edits: ## Mutation-test the specifications (EDITFLAGS='-module election')
	go run ./bench/edits $(EDITFLAGS)

SINCE ?= HEAD
nearby: ## Mutation-test the specification lines you changed (SINCE=HEAD)
	go run ./bench/edits -changed $(SINCE)
