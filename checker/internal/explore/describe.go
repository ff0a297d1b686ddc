package explore

// This file lists the fields of a System's state, for reports.

import (
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/checker/contract"
)

// describe lists the parts of a System's state. Each message is a separate field with the message text as its path,
// so that removing one message does not appear to change the others.
func describe(sys *system, processes, network []value, ghost value, spent func(contract.Budget) uint8) []contract.Field {
	info := sys.info
	var list []contract.Field
	for i, r := range processes {
		list = append(list, prefixedFields(info.ProcessName(i), sys.describeProcess(r))...)
	}
	copies := map[string]int{}
	for _, m := range network {
		copies[sys.describeMessage(m)]++
	}
	for _, text := range slices.Sorted(maps.Keys(copies)) {
		value := "in flight"
		if n := copies[text]; n > 1 {
			value = fmt.Sprintf("in flight, %d copies", n)
		}
		list = append(list, contract.Field{Path: "network." + text, Value: value})
	}
	list = append(list, prefixedFields("ghost", sys.describeGhost(ghost))...)
	for b := 1; b < len(info.Budgets); b++ {
		if info.Budgets[b].Limit == 0 {
			continue // the model disables the steps of this budget
		}
		list = append(list, budgetField(info, contract.Budget(b), spent(contract.Budget(b))))
	}
	return list
}

func budgetField(info *contract.Info, b contract.Budget, spent uint8) contract.Field {
	return contract.Field{Path: "budget." + info.Budgets[b].Name, Value: fmt.Sprintf("%d of %d", spent, info.Budgets[b].Limit)}
}

func prefixedFields(part string, fields []contract.Field) []contract.Field {
	list := make([]contract.Field, len(fields))
	for i, f := range fields {
		list[i] = contract.Field{Path: part + "." + f.Path, Value: f.Value}
	}
	return list
}
