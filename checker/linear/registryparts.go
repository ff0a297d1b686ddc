package linear

import "fmt"

// registryParts partitions a registry history where that is sound. Two operations are in the same part if they name
// the same subject, schema or id, directly or transitively: a schema under two subjects joins them, and so does an
// id returned for two schemas. Different parts share no subject, schema or id, and a step reads and writes only the
// state of those that it names (an id is free if no schema in the state has it, and no other part has that id in
// any response). The state is therefore a product, and the orders of the parts can be merged: the history is
// linearizable if and only if each part is.
//
// Partitioning by subject alone would accept one id for two schemas of different subjects. Partitioning by id alone
// would not check versions, and a registration without a response would belong to no part.
func registryParts(ops []ObjectOp) []string {
	parent := make(map[string]string)
	root := func(x string) string {
		if _, ok := parent[x]; !ok {
			parent[x] = x
		}
		for parent[x] != x {
			parent[x] = parent[parent[x]]
			x = parent[x]
		}
		return x
	}
	names := func(op *ObjectOp) (list []string) {
		in := op.Input.(*RegistryOp)
		if in.Subject != "" {
			list = append(list, "subject "+in.Subject)
		}
		if in.Schema != "" {
			list = append(list, "schema "+in.Schema)
		}
		if in.ID != 0 && (op.Outcome == Known || in.Kind == ByID) {
			list = append(list, fmt.Sprint("id ", in.ID))
		}
		return list
	}
	for i := range ops {
		list := names(&ops[i])
		for _, name := range list {
			if a, b := root(name), root(list[0]); a < b { // the smallest name represents the set
				parent[b] = a
			} else {
				parent[a] = b
			}
		}
	}
	parts := make([]string, len(ops))
	for i := range ops {
		if list := names(&ops[i]); len(list) > 0 {
			parts[i] = root(list[0])
		}
	}
	return parts
}
