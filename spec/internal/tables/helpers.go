package tables

// helper is a fact that only the proof of the guarantees needs. Of is its parameter, r or m.
type helper struct{ Name, Of string }

// readHelper reads "helper".
func (p *protocol) readHelper(d directive) {
	if !p.isOnFormula(d) {
		return
	}
	of := parametersIn(d.on.Type.Params)
	if len(of) != 1 || of[0].name != "r" && of[0].name != "m" {
		p.refuse(d, "a helper has one parameter: r *Replica, or m *Msg")
		return
	}
	p.Helpers = append(p.Helpers, helper{d.on.Name.Name, of[0].name})
}
