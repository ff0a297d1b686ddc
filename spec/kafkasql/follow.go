package kafkasql

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"github.com/quorate/quorate/checker"
	"github.com/quorate/quorate/checker/module"
)

// Event is a step of a recorded run of variant T, of any length and with any number of instances. Each offset
// refers to the next record.
type Event struct {
	Action string
	// Life identifies one incarnation of a process. It is "" for an operator.
	Life string
	// Image identifies the attempt or the chosen image. Key is the object's key in the store.
	Image, Key string
	// Offset is the instance's position after the step, the image's offset, or the target of a trim.
	Offset int64
	// First is the offset of the first record of an Apply. Epoch is the epoch of its last record, or the epoch of
	// an image.
	First int64
	Epoch int32
	// Start and End are the bounds of the journal that a Start or OutOfRange step observed.
	Start, End int64
	// Kept lists the images that a trim or a collection relies on.
	Kept []string
}

// Follow checks that each step of a run is a step of variant T. It returns the number of valid steps and, if that
// is not all of them, why the next is invalid.
//
// [Conform] checks a whole run against the whole specification, and supports only a few instances and records. A
// step of T reads only one instance, the journal's bounds and the checkpoints, so Follow takes each step in a state
// with just those, with the relevant offsets renumbered. A process may record an event late, or not at all if it is
// killed. A commit may therefore exist from the time that its upload was verified, and a trim may take effect at
// any time after its decision.
func Follow(events []Event, keep int) (steps int, why error) {
	f := &follower{keep: keep, lives: map[string]*incarnation{}, images: map[string]*followedImage{}, epochs: map[int64]int32{}}
	for i, e := range events {
		if err := f.step(i, e); err != nil {
			return i, fmt.Errorf("step %d, %s of %s at offset %d: %w", i+1, e.Action, cmp.Or(e.Life, "an operator"), e.Offset, err)
		}
	}
	return len(events), nil
}

// incarnation is the known state of one incarnation of an instance.
type incarnation struct {
	began      int // the step at which it started
	start, end int64
	phase      Phase
	pos        int64
	epoch      int32
	cand       string
	tried      map[string]bool
	att        string
	step       Step
	at         []position // positions since its capture began
	owes       int64      // offset of a captured image, at which the next Apply must end; 0 if none
}

type position struct {
	off   int64
	epoch int32
}

// followedImage is the known state of an image.
type followedImage struct {
	key                 string
	off                 int64
	epoch               int32
	verified, committed int // the steps that verified and committed the image; 0 if none
	bad, gone           bool
	relied              bool // a trim or a collection has relied on the image
}

type follower struct {
	keep   int
	lives  map[string]*incarnation
	images map[string]*followedImage
	epochs map[int64]int32 // epoch of the record before each offset
	trimTo int64           // the highest trim offset decided so far
	now    int
}

func (f *follower) step(i int, e Event) error {
	f.now = i + 1
	switch e.Action {
	case "Crash", "Pause", "Resume":
		return nil // an incarnation that ends or pauses records no event
	case "DamageObject":
		id, err := f.imageWithKey(e.Key)
		if err == nil {
			f.images[id].bad = true
		}
		return err
	case "TrimJournal", "CollectGarbage":
		return f.checkCleanup(e)
	case "Start":
		return f.start(e)
	}
	l := f.lives[e.Life]
	if l == nil {
		return fmt.Errorf("the instance has not started")
	}
	switch e.Action {
	case "Choose", "FetchImage", "RejectImage", "Install", "ReplayAll", "GiveUp":
		return f.checkRestore(l, e)
	case "Apply", "BecomeReady", "OutOfRange":
		return f.checkRead(l, e)
	case "BeginCapture", "FinishCapture", "UploadChunk", "VerifyUpload", "AppendCommit", "AbandonAttempt":
		return f.checkAttempt(l, e)
	case "NoticeRewind":
		return fmt.Errorf("journals that lose their tail are not supported")
	}
	return fmt.Errorf("the action is not an instance action")
}

// reducedState is the state for validating one step, with its renumbered offsets.
type reducedState struct {
	s       State
	offsets []int64
	epochs  []int32
	images  []string
}

func (x *reducedState) off(off int64) uint8     { return uint8(slices.Index(x.offsets, off)) }
func (x *reducedState) epoch(epoch int32) uint8 { return uint8(slices.Index(x.epochs, epoch) + 1) }
func (x *reducedState) image(id string) uint8   { return uint8(slices.Index(x.images, id) + 1) }

// project builds the reduced state of incarnation l, which may be nil, with the given images and offsets.
func (f *follower) project(l *incarnation, start, end int64, images []string, offsets ...int64) (*reducedState, error) {
	x := &reducedState{offsets: append([]int64{0, start, end}, offsets...), images: images}
	epochs := map[int64]int32{}
	note := func(off int64, epoch int32) {
		x.offsets = append(x.offsets, off)
		if off > 0 {
			epochs[off] = epoch
		}
	}
	if l != nil {
		note(l.pos, l.epoch)
		if l.phase >= Choosing && l.phase <= Replaying {
			x.offsets = append(x.offsets, l.end)
		}
	}
	for _, id := range images {
		note(f.images[id].off, f.images[id].epoch)
	}
	slices.Sort(x.offsets)
	x.offsets = slices.Compact(x.offsets)
	if len(x.offsets) > MaxJournal+1 || len(images) > min(MaxAttempts, MaxCommits) {
		return nil, fmt.Errorf("%d offsets and %d images exceed the capacity of a state", len(x.offsets), len(images))
	}
	// One record stands for all records between two relevant offsets.
	for _, off := range x.offsets[1:] {
		epoch, ok := f.epochs[off]
		if !ok {
			epoch = epochs[off]
		}
		x.epochs = append(x.epochs, epoch)
	}
	of := slices.Clone(x.epochs)
	for _, e := range epochs {
		x.epochs = append(x.epochs, e)
	}
	slices.Sort(x.epochs)
	x.epochs = slices.Compact(x.epochs)
	s := &x.s
	s.Journal, s.JEpoch = 1, uint8(max(len(x.epochs), 1))
	s.N, s.LogStart = x.off(end), x.off(start)
	for n := range s.N {
		s.J[n] = Record{Kind: Touch, Number: 1, Epoch: x.epoch(of[n])}
	}
	for i, id := range images {
		m := f.images[id]
		att := uint8(i + 1)
		img := DB{Off: x.off(m.off), Epoch: x.epoch(m.epoch), Journal: 1, Schema: 1}
		img.Has = 1<<img.Off - 1
		if m.off == 0 {
			img.Epoch = 0
		}
		s.Atts[i] = Attempt{By: 1, Img: img, Off: img.Off, Epoch: img.Epoch, Journal: 1}
		s.NAtts++
		if m.verified > 0 {
			s.Objects[i] = Object{First: att, Second: att, Bad: bit(m.bad)}
		}
		if m.gone {
			s.Objects[i] = Object{First: att, Gone: 1}
		}
	}
	if l == nil {
		return x, nil
	}
	n := &s.I[0]
	*n = Instance{Phase: l.phase, Version: 1}
	if l.phase >= Replaying {
		n.Pos = x.off(l.pos)
		n.DB = DB{Off: n.Pos, Journal: 1, Schema: 1, Has: 1<<n.Pos - 1}
		if n.Pos > 0 {
			n.DB.Epoch = x.epoch(l.epoch)
		}
	}
	if l.phase >= Choosing && l.phase <= Replaying {
		n.End = x.off(l.end)
		n.Must = n.End
	}
	return x, nil
}

func bit(b bool) uint8 {
	if b {
		return 1
	}
	return 0
}

// commit publishes the images in the given order.
func (x *reducedState) commit(ids ...string) {
	for _, id := range ids {
		att := x.image(id)
		x.s.Commits[x.s.NCommits] = Commit{Att: att, Key: att}
		x.s.NCommits++
	}
	if n := &x.s.I[0]; n.restoring() {
		n.CkEnd = x.s.NCommits
	}
}

// take takes a step of the instance or an operator in the specification. The step must be enabled, violate no
// property, and reach a state that want accepts.
func (f *follower) take(x *reducedState, action string, want func(t *State) bool) error {
	const often = 200
	m := newMachine(&Model{
		Name: "followed", Variant: T, Instances: 1, Up: 1, Fine: true, Attempts: MaxAttempts, Keep: f.keep,
		Crashes: often, Trims: often, Damages: often, Collections: often, Failures: often,
	}, recordedRules(f.keep), module.Drop{})
	why := fmt.Errorf("the action is not enabled in this state")
	ok := false
	m.Next(&x.s, checker.Collect(func(t checker.Successor[State]) {
		switch {
		case Action(t.Instance.Action).String() != action || t.Process < 0:
		case !want(t.State):
			why = fmt.Errorf("the action leads to a different state than the recorded one")
		default:
			violated, _ := m.Check(t.State)
			// Recoverable concerns all images, and this state has only a few.
			if bad := (t.Violated | violated) &^ Recoverable; bad != 0 {
				why = fmt.Errorf("the step violates %s", Properties[bits.TrailingZeros64(uint64(bad))].Name)
				return
			}
			ok = true
		}
	}))
	if ok {
		return nil
	}
	return why
}

// recordedRules returns the rules of variant T, except that a trim may keep the last record of the oldest image.
func recordedRules(keep int) *Rules {
	r := CleanRules(T, keep)
	trimTo := r.TrimTo
	r.TrimTo = func(s *State) uint8 { return max(trimTo(s), 1) - 1 }
	return r
}

func (f *follower) start(e Event) error {
	if e.Start > f.trimTo {
		return fmt.Errorf("the journal starts at offset %d, but was trimmed to offset %d at most", e.Start, f.trimTo)
	}
	if l := f.lives[e.Life]; l != nil && l.phase != Choosing {
		return fmt.Errorf("the instance has already started")
	}
	// An instance restarts if the image that it listed is gone.
	l := &incarnation{began: f.now, start: e.Start, end: e.End, tried: map[string]bool{}}
	x, err := f.project(l, e.Start, e.End, nil)
	if err != nil {
		return err
	}
	f.lives[e.Life] = l
	l.phase = Choosing
	return f.take(x, "Start", func(t *State) bool { return t.I[0].Phase == Choosing })
}

// known returns the images that an incarnation must know of and has not tried.
func (f *follower) known(l *incarnation) (ids []string) {
	for id, m := range f.images {
		if m.committed > 0 && m.committed < l.began && !l.tried[id] {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b string) int { return cmp.Compare(f.images[a].committed, f.images[b].committed) })
	return ids
}

// candidates validates an incarnation's choice of an image, or of none, against each other image that it knows.
func (f *follower) candidates(l *incarnation, action, chosen string, want func(x *reducedState, t *State) bool) error {
	ids := f.known(l)
	try := func(images ...string) error {
		x, err := f.project(l, l.start, l.end, images)
		if err != nil {
			return err
		}
		x.commit(images...)
		return f.take(x, action, func(t *State) bool { return want(x, t) })
	}
	if chosen == "" && len(ids) == 0 {
		return try()
	}
	if chosen != "" {
		if err := try(chosen); err != nil {
			return err
		}
	}
	for _, id := range ids {
		var err error
		switch {
		case id == chosen:
			continue
		case chosen == "":
			err = try(id)
		case f.images[id].off == f.images[chosen].off:
			continue // the later of two equal images wins, but their order is not recorded
		default:
			err = try(id, chosen)
		}
		if err != nil {
			return fmt.Errorf("with candidate image %s at offset %d: %w", id, f.images[id].off, err)
		}
	}
	return nil
}

func (f *follower) checkRestore(l *incarnation, e Event) error {
	switch e.Action {
	case "Choose":
		m := f.images[e.Image]
		if m == nil || m.verified == 0 {
			return fmt.Errorf("image %s was not stored", e.Image)
		}
		if e.Offset != m.off || e.Epoch != m.epoch {
			return fmt.Errorf("image %s has offset %d and epoch %d, which differ from the event's", e.Image, m.off, m.epoch)
		}
		if l.tried[e.Image] {
			return fmt.Errorf("image %s was already rejected", e.Image)
		}
		err := f.candidates(l, e.Action, e.Image, func(x *reducedState, t *State) bool {
			return t.I[0].Phase == Chosen && t.Commits[t.I[0].Cand-1].Att == x.image(e.Image)
		})
		l.phase, l.cand = Chosen, e.Image
		return err
	case "ReplayAll":
		err := f.candidates(l, e.Action, "", func(_ *reducedState, t *State) bool { return t.I[0].Phase == Replaying && t.I[0].Pos == 0 })
		l.phase, l.pos = Replaying, 0
		return err
	case "GiveUp":
		err := f.candidates(l, e.Action, "", func(_ *reducedState, t *State) bool { return t.I[0].Phase == GaveUp })
		l.phase = GaveUp
		return err
	}
	if l.cand != e.Image || l.cand == "" {
		return fmt.Errorf("the instance has not chosen image %s", e.Image)
	}
	x, err := f.project(l, l.start, l.end, []string{e.Image})
	if err != nil {
		return err
	}
	x.commit(e.Image)
	n := &x.s.I[0]
	n.Phase, n.Cand = Chosen, 1
	if e.Action == "FetchImage" {
		if l.phase != Chosen {
			return fmt.Errorf("the action is not allowed while the instance is %s", l.phase)
		}
		l.phase = Fetched
		return f.take(x, e.Action, func(t *State) bool { return t.I[0].Phase == Fetched })
	}
	if l.phase != Fetched {
		return fmt.Errorf("the action is not allowed while the instance is %s", l.phase)
	}
	// The instance fetched the object's current contents, because the event was recorded when the fetch began.
	o := x.s.Objects[0]
	n.Phase, n.Bad = Fetched, o.Bad
	if o.Gone == 0 {
		n.First, n.Second = o.First, o.Second
	}
	if e.Action == "RejectImage" {
		l.phase, l.cand = Choosing, ""
		l.tried[e.Image] = true
		return f.take(x, e.Action, func(t *State) bool { return t.I[0].Phase == Choosing })
	}
	// The image may have been fetched before it was collected.
	m := f.images[e.Image]
	if m.gone && !m.bad {
		n.First, n.Second = 1, 1
	}
	if e.Offset != m.off || e.Epoch != m.epoch {
		return fmt.Errorf("the image has offset %d and epoch %d, which differ from the event's", m.off, m.epoch)
	}
	l.phase, l.pos, l.epoch, l.cand = Replaying, e.Offset, e.Epoch, ""
	return f.take(x, e.Action, func(t *State) bool { return t.I[0].Phase == Replaying && t.I[0].Pos == x.off(e.Offset) })
}

// checkRead validates the steps that read the journal.
func (f *follower) checkRead(l *incarnation, e Event) error {
	switch e.Action {
	case "Apply":
		if e.First < l.pos || e.Offset <= e.First || l.owes > 0 && e.Offset != l.owes {
			return fmt.Errorf("cannot apply offsets %d to %d at position %d (pending image offset: %d)", e.First, e.Offset-1, l.pos, l.owes)
		}
		if epoch, ok := f.epochs[e.Offset]; ok && epoch != e.Epoch {
			return fmt.Errorf("the last applied record has epoch %d, but was recorded earlier with epoch %d", e.Epoch, epoch)
		}
		f.epochs[e.Offset] = e.Epoch
		x, err := f.project(l, l.start, max(l.end, e.Offset), nil, e.Offset)
		// One transaction may pass a relevant offset: the end that the instance had to reach.
		for err == nil && x.s.I[0].Pos < x.off(e.Offset) {
			var next State
			if err = f.take(x, e.Action, func(t *State) bool { next = *t; return t.I[0].Pos > x.s.I[0].Pos }); err == nil {
				x.s = next
			}
		}
		l.pos, l.epoch, l.owes = e.Offset, e.Epoch, 0
		if l.att != "" && l.step == Capturing {
			l.at = append(l.at, position{l.pos, l.epoch})
		}
		return err
	case "BecomeReady":
		x, err := f.project(l, l.start, max(l.end, l.pos), nil)
		if err == nil {
			err = f.take(x, e.Action, func(t *State) bool { return t.I[0].Phase == Ready && t.I[0].Pos == x.off(e.Offset) })
		}
		l.phase, l.end = Ready, 0
		return err
	}
	if e.Start > f.trimTo {
		return fmt.Errorf("the journal starts at offset %d, but was trimmed to offset %d at most", e.Start, f.trimTo)
	}
	x, err := f.project(l, e.Start, max(e.End, l.pos, l.end), nil)
	if err == nil {
		err = f.take(x, e.Action, func(t *State) bool { return t.I[0].Phase == GaveUp })
	}
	l.phase = GaveUp
	return err
}

// checkAttempt validates the steps of a checkpoint attempt.
func (f *follower) checkAttempt(l *incarnation, e Event) error {
	if e.Action == "BeginCapture" {
		if f.images[e.Image] != nil {
			return fmt.Errorf("image %s already exists", e.Image)
		}
		if l.att != "" || l.phase != Ready {
			return fmt.Errorf("cannot begin a capture: the instance is %s, with attempt %q", l.phase, l.att)
		}
		f.images[e.Image] = &followedImage{}
		l.att, l.step, l.at = e.Image, Capturing, []position{{l.pos, l.epoch}}
		return nil // the copy itself shows which position was copied
	}
	if l.att != e.Image || l.att == "" {
		return fmt.Errorf("the event does not belong to the instance's current attempt %q", l.att)
	}
	m := f.images[l.att]
	if e.Action == "FinishCapture" {
		return f.captured(l, e, m)
	}
	ids := []string{l.att}
	for m.gone && len(ids) <= f.keep {
		// The image was collected, so better images must have existed.
		b := f.better(l.att, ids)
		if b == "" {
			break
		}
		ids = append(ids, b)
	}
	x, err := f.project(l, l.start, max(l.pos, f.end(ids)), ids)
	if err != nil {
		return err
	}
	x.commit(ids[1:]...)
	x.s.I[0].Att, x.s.I[0].Step = 1, l.step
	switch l.step {
	case HalfUploaded:
		x.s.Objects[0] = Object{First: 1}
	case Uploaded:
		x.s.Objects[0] = Object{First: 1, Second: 1, Bad: bit(m.bad)}
	}
	next := map[string]map[Step]Step{
		"UploadChunk":    {Captured: HalfUploaded, HalfUploaded: Uploaded},
		"VerifyUpload":   {Uploaded: Verified},
		"AppendCommit":   {Verified: Idle},
		"AbandonAttempt": {Capturing: Idle, Captured: Idle, HalfUploaded: Idle, Uploaded: Idle, Verified: Idle},
	}
	to, ok := next[e.Action][l.step]
	if !ok {
		return fmt.Errorf("the action is not allowed while the attempt is %s", l.step)
	}
	if err := f.take(x, e.Action, func(t *State) bool { return t.I[0].Step == to }); err != nil {
		return err
	}
	l.step = to
	switch {
	case to == Verified:
		m.verified = f.now
	case e.Action == "AppendCommit":
		m.committed = f.now
	}
	if to == Idle {
		l.att = ""
	}
	return nil
}

// captured handles the end of a copy, which began at one of the incarnation's positions or at the next, not yet
// recorded one.
func (f *follower) captured(l *incarnation, e Event, m *followedImage) error {
	if l.step != Capturing {
		return fmt.Errorf("the action is not allowed while the attempt is %s", l.step)
	}
	at := slices.Index(l.at, position{e.Offset, e.Epoch})
	if at < 0 && e.Offset <= l.pos {
		return fmt.Errorf("the captured offset is not one that the instance reached after the capture began at offset %d", l.at[0].off)
	}
	if at < 0 {
		l.owes = e.Offset
	}
	m.off, m.epoch, m.key = e.Offset, e.Epoch, e.Key
	f.epochs[e.Offset] = e.Epoch
	// In the specification, the copy begins at that position and ends at the incarnation's current position.
	then := &incarnation{phase: Ready, pos: e.Offset, epoch: e.Epoch}
	x, err := f.project(then, l.start, max(l.pos, e.Offset), nil, l.pos)
	if err != nil {
		return err
	}
	var begun State
	if err := f.take(x, "BeginCapture", func(t *State) bool { begun = *t; return t.I[0].Step == Capturing }); err != nil {
		return err
	}
	x.s = begun
	if err := f.take(x, e.Action, func(t *State) bool { return t.I[0].Step == Captured && t.Atts[0].Off == x.off(e.Offset) }); err != nil {
		return err
	}
	l.step, l.at = Captured, nil
	return nil
}

// checkCleanup validates trims and collections against the images on which they rely.
func (f *follower) checkCleanup(e Event) error {
	var kept []string
	for _, id := range e.Kept {
		m := f.images[id]
		if m != nil && m.gone {
			// Another process deleted this image later, which requires better images: use one of those instead.
			id = f.better(id, e.Kept, kept)
			m = f.images[id]
		}
		if m == nil || m.verified == 0 {
			return fmt.Errorf("the step relies on image %q, which does not exist", id)
		}
		m.relied = true
		kept = append(kept, id)
	}
	slices.SortFunc(kept, func(a, b string) int { return cmp.Compare(f.images[a].verified, f.images[b].verified) })
	if e.Action == "TrimJournal" {
		x, err := f.project(nil, 0, f.end(kept), kept, e.Offset)
		if err == nil {
			x.commit(kept...)
			// A trim may delete less than the specification allows.
			err = f.take(x, e.Action, func(t *State) bool { return t.LogStart >= x.off(e.Offset) })
		}
		f.trimTo = max(f.trimTo, e.Offset)
		return err
	}
	key, err := f.imageWithKey(e.Key)
	if err != nil {
		return err
	}
	if slices.Contains(kept, key) {
		return fmt.Errorf("image %s is collected although it is listed as kept", key)
	}
	x, err := f.project(nil, 0, f.end(append(kept, key)), append(slices.Clone(kept), key))
	if err != nil {
		return err
	}
	x.commit(kept...)
	x.s.Objects[len(kept)] = Object{First: x.image(key), Second: x.image(key)}
	f.images[key].gone = true
	return f.take(x, e.Action, func(t *State) bool { return t.Objects[len(kept)].Gone == 1 })
}

// better returns an existing image, not in others, whose offset is at least that of than.
func (f *follower) better(than string, others ...[]string) string {
	for id, m := range f.images {
		if (m.committed > 0 || m.relied) && !m.gone && !m.bad && m.off >= f.images[than].off && !slices.Contains(slices.Concat(others...), id) {
			return id
		}
	}
	return ""
}

// end returns the highest offset of the given images.
func (f *follower) end(ids []string) (end int64) {
	for _, id := range ids {
		end = max(end, f.images[id].off)
	}
	return end
}

// imageWithKey returns the image that is stored under key.
func (f *follower) imageWithKey(key string) (string, error) {
	for id, m := range f.images {
		if m.key == key {
			return id, nil
		}
	}
	return "", fmt.Errorf("no image has the key %s", key)
}
