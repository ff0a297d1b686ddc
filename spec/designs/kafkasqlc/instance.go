package kafkasqlc

// start begins an incarnation. The database is empty; the files on disk remain.
func (m *machine) start(s *State, i int) bool {
	n := &s.I[i]
	if n.Phase != Down {
		return false
	}
	n.Life++
	n.Phase, n.Must = Scanning, s.N
	return true
}

// scanSnapshots reads the snapshots topic to its end, and restores the last snapshot whose file is on this
// instance's disk.
func (m *machine) scanSnapshots(s *State, i int) bool {
	n := &s.I[i]
	if n.Phase != Scanning && (n.Phase != Scanned || !m.rules.BootsFirst) || n.Phase == Scanning && m.rules.BootsFirst {
		return false
	}
	for at := range s.NTopic {
		if id := s.Topic[at]; id > 0 && n.Files>>id&1 == 1 {
			n.Skip, n.Has = id, s.Image[id-1]
		}
	}
	n.Phase, n.Pos = Scanned, s.LogStart
	if m.rules.BootsFirst {
		n.Phase = Booted
	}
	return true
}

// bootstrap appends the marker that the instance will wait for, and starts reading the journal from the beginning.
func (m *machine) bootstrap(s *State, i int) bool {
	n := &s.I[i]
	if n.Phase != Scanned && !m.rules.BootsFirst || n.Phase != Scanning && m.rules.BootsFirst || s.N == MaxJournal {
		return false
	}
	s.J[s.N] = Record{Boot, author(i, n)}
	s.N++
	n.Phase, n.Pos = Booted, s.LogStart
	if m.rules.BootsFirst {
		n.Phase = Scanned
	}
	return true
}

// reads reports whether an instance has a record to read. Its consumer starts at the earliest record, and resets to
// it if its position is deleted.
func (s *State) reads(n *Instance) bool {
	n.Pos = max(n.Pos, s.LogStart)
	return (n.Phase == Booted || n.Phase == Ready) && n.Pos < s.N
}

// skip discards a record that the restored file already covers, up to the file's marker.
func (m *machine) skip(s *State, i int) bool {
	n := &s.I[i]
	if !s.reads(n) || n.Skip == 0 {
		return false
	}
	if r := s.J[n.Pos]; r.Kind == Marker && r.Number == n.Skip {
		n.Skip = 0
	}
	n.Pos++
	return true
}

// apply applies an operation. It skips the markers of other instances, and markers that this instance does not
// remember.
func (m *machine) apply(s *State, i int) bool {
	n := &s.I[i]
	if !s.reads(n) || n.Skip != 0 {
		return false
	}
	switch r := s.J[n.Pos]; r.Kind {
	case Operation:
		n.Has |= 1 << n.Pos
	case Marker:
		if n.Slot>>r.Number&1 == 1 {
			return false // it dumps
		}
	case Boot:
		if m.isMine(i, n, r) && n.Phase == Booted {
			return false // becomeReady handles this marker
		}
	}
	n.Pos++
	return true
}

func (m *machine) isMine(i int, n *Instance, r Record) bool {
	return r.Number == author(i, n) || m.rules.AnyBoot
}

// becomeReady makes an instance ready when it reads its own start marker.
func (m *machine) becomeReady(s *State, i int) bool {
	n := &s.I[i]
	if !s.reads(n) || n.Phase != Booted || n.Skip != 0 || s.J[n.Pos].Kind != Boot || !m.isMine(i, n, s.J[n.Pos]) {
		return false
	}
	n.Pos++
	n.Phase, n.Must = Ready, 0
	return true
}

// trigger handles a snapshot request from a client or a timer. The instance appends a marker, remembers it, and
// waits.
func (m *machine) trigger(s *State, i int) bool {
	n := &s.I[i]
	if n.Phase != Ready || s.Asked == m.model.Snapshots || s.N == MaxJournal || n.Waits != 0 && !m.rules.TwoAtOnce {
		return false
	}
	s.Asked++
	id := s.Asked
	s.J[s.N] = Record{Marker, id}
	s.N++
	n.Waits |= 1 << id
	n.Slot = 1 << id
	return true
}

// dump writes a snapshot file when the applying thread reaches a marker that the instance remembers.
func (m *machine) dump(s *State, i int) bool {
	n := &s.I[i]
	if !s.reads(n) || n.Skip != 0 || s.J[n.Pos].Kind != Marker || n.Slot>>s.J[n.Pos].Number&1 == 0 {
		return false
	}
	id := s.J[n.Pos].Number
	s.Image[id-1] = n.Has
	n.Files |= 1 << id
	n.Dumped |= 1 << id
	n.Pos++
	return true
}

// appendSnapshotRecord makes the waiting request publish the snapshot file.
func (m *machine) appendSnapshotRecord(s *State, i int, id uint8) bool {
	n := &s.I[i]
	if n.Waits>>id&1 == 0 || n.Dumped>>id&1 == 0 || s.NTopic == MaxSnapshots {
		return false
	}
	s.Topic[s.NTopic] = id
	s.NTopic++
	n.Waits &^= 1 << id
	n.Dumped &^= 1 << id
	return true
}

// waiterTimeout removes a request that has waited too long. Its snapshot is then never announced.
func (m *machine) waiterTimeout(s *State, i int, id uint8) bool {
	n := &s.I[i]
	if !m.rules.TimesOut || n.Waits>>id&1 == 0 {
		return false
	}
	n.Waits &^= 1 << id
	return true
}

// crash stops a process. Its files remain.
func (m *machine) crash(s *State, i int) bool {
	n := &s.I[i]
	if n.Phase == Down {
		return false
	}
	*n = Instance{Life: n.Life, Files: n.Files}
	return true
}

// loseDisk deletes the files of a stopped instance, as if it restarted on another machine.
func (m *machine) loseDisk(s *State, i int) bool {
	n := &s.I[i]
	if n.Phase != Down || n.Files == 0 {
		return false
	}
	n.Files = 0
	return true
}

// retentionByTime deletes the oldest record. Slow retention deletes only records that all running instances have
// read.
func (m *machine) retentionByTime(s *State) bool {
	if !m.rules.ExpiresByTime || s.LogStart == s.N {
		return false
	}
	for i := range m.model.Instances {
		if n := &s.I[i]; n.Phase >= Booted && n.Pos <= s.LogStart && !m.rules.ExpiresUnread {
			return false
		}
	}
	s.LogStart++
	return true
}
