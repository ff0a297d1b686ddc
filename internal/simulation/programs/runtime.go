package programs

// runtimeEdits remove real time and entropy from Go's scheduling, and let the simulation delay goroutines and set clocks.
// They apply to a copy of the runtime, for one build, and suit only a process with one processor that runs one simulation.
var runtimeEdits = []struct{ file, old, new string }{
	// Hashes get fixed keys. Maps, select and package math/rand draw from one sequence, whichever thread runs them.
	{"runtime/rand.go", "globalRand.state.Init(*seed)", "globalRand.state.Init([32]byte{})\n\tsimulated.Init([32]byte{1})"},
	{"runtime/rand.go", "var readRandomFailed bool", "var readRandomFailed bool\nvar simulated chacha8rand.State"},
	{"runtime/rand.go", "c := &mp.chacha8\n", "c := &mp.chacha8\n\tif getg().bubble != nil { c = &simulated }\n"},
	{"runtime/select.go", "cheaprandn(", "randn("},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = rand32()"},
	// So do keys and signatures, which ignore crypto/rand.Reader. The length of a signature varies, and with it the time of a
	// TLS handshake on a throttled link.
	{"crypto/internal/sysrand/rand.go", "import (\n", "import (\n\t\"internal/synctest\"\n\t\"math/rand/v2\"\n"},
	{"crypto/internal/sysrand/rand.go", "func Read(b []byte) {", `func Read(b []byte) {
		if synctest.IsInBubble() {
			for i := range b {
				b[i] = byte(rand.Uint32())
			}
			return
		}`},
	// A context cancels its children in the order of their creation, instead of one that depends on their addresses.
	{"context/context.go", "import (\n", "import (\n\t\"maps\"\n\t\"slices\"\n"},
	{"context/context.go", "children map[canceler]struct{}", "created int\n\tchildren map[canceler]int"},
	{"context/context.go", "make(map[canceler]struct{})", "make(map[canceler]int)"},
	{"context/context.go", "p.children[child] = struct{}{}", "p.created++; p.children[child] = p.created"},
	{"context/context.go", "for child := range c.children {",
		"for _, child := range slices.SortedFunc(maps.Keys(c.children), func(a, b canceler) int { return c.children[a] - c.children[b] }) {"},
	// A goroutine runs until it blocks, and the runtime's own goroutines do not shift the order of the others.
	{"runtime/proc.go", "func retake(now int64) uint32 {", "func retake(now int64) uint32 {\n\tif bubbleGen.Load() > 0 { return 0 }"},
	{"runtime/proc.go", "pp.schedtick%61 == 0", "bubbleGen.Load() == 0 && pp.schedtick%61 == 0"},
	{"internal/sync/mutex.go", "starvationThresholdNs = 1e6", "starvationThresholdNs = 1e15"},
	// A goroutine may be delayed while it holds a lock, so the clock must advance while others wait for that.
	{"runtime/runtime2.go", "var isIdleInSynctest = [len(waitReasonStrings)]bool{", `var isIdleInSynctest = [len(waitReasonStrings)]bool{
		waitReasonSyncMutexLock: true, waitReasonSyncRWMutexLock: true, waitReasonSyncRWMutexRLock: true,`},
	// These only save time. A run is too short to gain from small pages, from returning memory, or from small first stacks.
	{"runtime/mgcscavenge.go", "func (s *scavengerState) wake() {", "func (s *scavengerState) wake() {\n\tif true { return }"},
	{"runtime/mem_linux.go", "\tif debug.disablethp != 0 {\n", "\tsysHugePageOS(v, n)\n\tif debug.disablethp != 0 {\n"},
	{"runtime/stack.go", "var startingStackSize uint32 = fixedStack", "var startingStackSize uint32 = 16 << 10"},
	{"runtime/stack.go", "if debug.adaptivestackstart == 0 {", "if true {"},
	{"runtime/proc.go", "newg = malg(stackMin)", "newg = malg(int32(startingStackSize) - stackSystem)"},
	// Goroutines and timers belong to the simulated process that has created them.
	{"runtime/runtime2.go", "\tvalgrindStackID uintptr\n}\n\n// gTrackingPeriod", "\tvalgrindStackID uintptr\n\towner *Owner\n}\n\n// gTrackingPeriod"},
	{"runtime/proc.go", "newg.bubble = callergp.bubble", "newg.bubble, newg.owner = callergp.bubble, callergp.owner"},
	{"runtime/proc.go", "\tgp.bubble = nil\n", "\tgp.bubble, gp.owner = nil, nil\n"},
	{"runtime/time.go", "type timer struct {", "type timer struct {\n\towner *Owner"},
	{"runtime/time.go", "\tt.trace(\"new\")\n", "\tt.trace(\"new\")\n\tt.owner = getg().owner\n"},
	{"runtime/time.go", "\t\tgp.bubble = bubble\n", "\t\tgp.bubble, gp.owner = bubble, t.owner\n"},
	{"runtime/time.go", "\t\tgp.bubble = nil\n", "\t\tgp.bubble, gp.owner = nil, nil\n"},
	// Times have a monotonic reading, as outside a simulation, so that each process can have its own wall clock.
	{"runtime/time.go", "return sec, nsec, 0", "return sec + clockError(), nsec, bubble.now"},
	{"time/time.go", "var startNano int64 = runtimeNano() - 1", "var startNano int64"},
	// The simulation is called at each lock and each operation of a channel.
	{"sync/mutex.go", "import (\n", "import (\n\t\"internal/runtime/sys\"\n\t\"runtime\"\n"},
	{"sync/rwmutex.go", "import (\n", "import (\n\t\"internal/runtime/sys\"\n\t\"runtime\"\n"},
	{"sync/mutex.go", "func (m *Mutex) Lock() {", "//go:noinline\nfunc (m *Mutex) Lock() {\nruntime." + reach},
	{"sync/mutex.go", "func (m *Mutex) Unlock() {\n\tm.mu.Unlock()", "//go:noinline\nfunc (m *Mutex) Unlock() {\nm.mu.Unlock()\nruntime." + reach},
	{"sync/rwmutex.go", "func (rw *RWMutex) Lock() {", "//go:noinline\nfunc (rw *RWMutex) Lock() {\nruntime." + reach},
	{"sync/rwmutex.go", "func (rw *RWMutex) RLock() {", "//go:noinline\nfunc (rw *RWMutex) RLock() {\nruntime." + reach},
	{"sync/rwmutex.go", "func (rw *RWMutex) Unlock() {", "//go:noinline\nfunc (rw *RWMutex) Unlock() {\ndefer runtime." + reach},
	{"sync/rwmutex.go", "func (rw *RWMutex) RUnlock() {", "//go:noinline\nfunc (rw *RWMutex) RUnlock() {\ndefer runtime." + reach},
	{"runtime/chan.go", "\tchansend(c, elem, true, sys.GetCallerPC())", reach + "chansend(c, elem, true, sys.GetCallerPC())"},
	{"runtime/chan.go", "\tchanrecv(c, elem, true)", reach + "chanrecv(c, elem, true)"},
	{"runtime/chan.go", "\t_, received = chanrecv(c, elem, true)", reach + "_, received = chanrecv(c, elem, true)"},
	{"runtime/chan.go", "func closechan(c *hchan) {", "func closechan(c *hchan) {\n" + reach},
	{"runtime/chan.go", "elem unsafe.Pointer) (selected bool) {\n\treturn chansend(c, elem, false,",
		"elem unsafe.Pointer) (selected bool) {\n" + reach + "return chansend(c, elem, false,"},
	{"runtime/select.go", "nsends, nrecvs int, block bool) (int, bool) {", "nsends, nrecvs int, block bool) (int, bool) {\n" + reach},
}

const reach = "Reach(sys.GetCallerPC())\n"

// runtimeAddition is a new file of package runtime. Package simhost uses it, with the build tag exact.
const runtimeAddition = `package runtime

// Owner is a simulated process.
type Owner struct {
	// ClockError points to the seconds by which its wall clock is ahead.
	ClockError *int64
	// Reached is called before a lock or an operation of a channel, and after an unlock. It may sleep.
	Reached func(pc uintptr)
}

// SwapOwner sets the owner of the calling goroutine, and returns the previous one.
func SwapOwner(o *Owner) (previous *Owner) {
	gp := getg()
	previous, gp.owner = gp.owner, o
	return previous
}

func Reach(pc uintptr) {
	if gp := getg(); gp.owner != nil && gp.bubble != nil && gp == gp.m.curg && gp.m.locks == 0 {
		gp.owner.Reached(pc)
	}
}

func clockError() int64 {
	if o := getg().owner; o != nil {
		return *o.ClockError
	}
	return 0
}

// Owned counts the goroutines of an owner, and its timers that are pending. It needs a single processor.
func Owned(o *Owner) (goroutines, timers int) {
	for _, gp := range allgs {
		if gp.owner == o {
			goroutines++
		}
	}
	for _, entry := range getg().bubble.timers.heap {
		if t := entry.timer; t.owner == o && t.state&timerZombie == 0 {
			timers++
		}
	}
	return goroutines, timers
}
`
