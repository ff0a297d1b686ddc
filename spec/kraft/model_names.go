package kraft

// Stand lists the possible candidates for the epochs from 1 on.
func Stand(sets ...Set) []Set { return sets }

// The replicas of models.
const (
	ReplicaA ID = iota + 1
	ReplicaB
	ReplicaC
	ReplicaD
)

// Sets of candidates.
var (
	JustA = SetOf(ReplicaA)
	JustB = SetOf(ReplicaB)
	JustC = SetOf(ReplicaC)
	AOrC  = SetOf(ReplicaA, ReplicaC)
	AOrB  = SetOf(ReplicaA, ReplicaB)
)
