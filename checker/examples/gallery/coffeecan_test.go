package gallery

import "github.com/quorate/quorate/checker/model"

type can struct{ Black, White uint16 }

func (c *can) beans() uint16 { return c.Black + c.White }

// coffeeCan is Carel Scholten's puzzle, after Andrew Helwer's CoffeeCan in the TLA+ examples, without its liveness.
// Two beans are drawn from a can. A black one goes back if they have the same color, and otherwise the white one.
func coffeeCan(c *model.Config) *model.Model[can] {
	most := c.Int("beans", 1000)
	losesWhite := c.Bug("return-black", "the black bean of a mixed pair goes back", "KeepsParity")
	var initial []can
	for beans := 1; beans <= most; beans++ {
		for black := range beans + 1 {
			initial = append(initial, can{uint16(black), uint16(beans - black)})
		}
	}
	m := model.New("coffeecan", initial...).Strict()
	m.Action("DrawBlack", func(s *can) bool {
		if s.Black < 2 {
			return false
		}
		s.Black--
		return true
	})
	m.Action("DrawWhite", func(s *can) bool {
		if s.White < 2 {
			return false
		}
		s.Black, s.White = s.Black+1, s.White-2
		return true
	})
	m.Action("DrawMixed", func(s *can) bool {
		if s.Black == 0 || s.White == 0 {
			return false
		}
		if losesWhite {
			s.White--
		} else {
			s.Black--
		}
		return true
	})
	m.Invariant("InRange", func(s *can) bool { return int(max(s.Black, s.White)) <= most })
	m.StepInvariant("Shrinks", func(before, after *can) bool { return after.beans() < before.beans() })
	m.StepInvariant("KeepsParity", func(before, after *can) bool { return after.White%2 == before.White%2 })
	m.AtEnd("OneBeanLeft", func(s *can) bool { return s.beans() == 1 })
	return m
}
