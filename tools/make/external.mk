# Targets that need other projects' programs.

.PHONY: interop kafka deploy clients tla mpi distributed

# Maven downloads Kafka's jars into a cache (internal/interop/README.md). Missing dependencies are reported.
interop: ## Test files and nodes against Apache Kafka (needs Java and Maven)
	go vet -tags interop ./internal/interop
	go test -tags interop -count=1 -timeout 25m -v ./internal/interop

KAFKA ?= latest
KAFKATIME ?= 1m
kafka: ## Test Kafka's own Raft code (KAFKA=4.1.0,latest and KAFKATIME; needs a JDK and Maven)
	go test -tags interop -count=1 -timeout 2h -v ./internal/kafkatest -kafka $(KAFKA) -kafka.time $(KAFKATIME) $(KAFKAFLAGS)

# It needs helm, kubectl, kube-apiserver, etcd, prometheus and promtool in PATH (.ci/kubernetes). Real pods also need
# root, kubelet, kube-controller-manager, kube-scheduler, coredns, containerd, runc and the CNI plug-ins.
deploy: ## Test the Helm chart and the alert rules, all on real pods with TESTLEVEL=release (needs Kubernetes's tools and Prometheus)
	go test -tags deploy -count=1 -timeout 3h -v ./packaging

# pip, npm and Maven download packages into a cache (docs/registry.md). Missing dependencies are reported.
clients: ## Test the registry against Python and JavaScript clients and reference schema checkers
	cd impl/registry && go vet -tags interop ./internal/interop && go test -tags interop -count=1 -timeout 12m -v ./internal/interop

# Pass TLC as TLA2TOOLS=/path/to/tla2tools.jar.
tla: build ## Cross-check the specification against its TLA+ version with TLC (TLA2TOOLS=jar, TLAFLAGS)
	go run ./bench/tla -jar "$(TLA2TOOLS)" $(TLAFLAGS)

MPICC ?= mpicc
MPIEXEC ?= mpiexec
mpi: ## Build bin/mpi/quorate, whose check runs under mpiexec (needs MPICC, default mpicc)
	CGO_ENABLED=1 CC=$(MPICC) go build -tags mpi -o bin/mpi/ ./cmd/quorate

distributed: ## Test searches on real MPI ranks (needs MPICC and MPIEXEC)
	CGO_ENABLED=1 CC=$(MPICC) MPIEXEC='$(MPIEXEC)' go test -tags mpi -count=1 $(TESTFLAGS) ./checker/internal/mpi
