package kraft

// Stand lists who may stand in the epochs from 1 on.
func Stand(sets ...Set) []Set { return sets }

// The replicas of models.
const (
	ReplicaA ID = iota + 1
	ReplicaB
	ReplicaC
	ReplicaD
)

// Who may stand in an epoch.
var (
	JustA = SetOf(ReplicaA)
	JustB = SetOf(ReplicaB)
	JustC = SetOf(ReplicaC)
	AOrC  = SetOf(ReplicaA, ReplicaC)
	AOrB  = SetOf(ReplicaA, ReplicaB)
)
