package supervisor_test

import (
	"path"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/metaprops"
	"github.com/quorate/quorate/internal/simulation/simhost"
)

const voteFile = "replica-state"

// emptyExcept deletes the entries of a member's directory, apart from its lock and the given one.
func emptyExcept(t *testing.T, m *member, kept string) {
	names, err := m.computer.Disk().List(dataDir)
	require.NoError(t, err)
	for _, name := range names {
		if name != kept && name != ".lock" {
			require.NoError(t, fs.RemoveAll(m.computer.Disk(), path.Join(dataDir, name)))
		}
	}
}

// startBriefly starts members, and gives them the time to create a cluster.
func startBriefly(t *testing.T, start program, members ...*member) {
	for _, m := range members {
		start(t, m)
	}
	time.Sleep(3 * time.Second)
}

func assertUnformatted(t *testing.T, members ...*member) {
	for _, m := range members {
		assert.False(t, fs.Exists(m.computer.Disk(), path.Join(dataDir, metaprops.FileName)), "%s is formatted", m.name)
	}
}

func assertVote(t *testing.T, w *world, members ...*member) {
	for _, m := range members {
		assert.Equal(t, "200 ok\n", get(t, w, m.name+httpPort, "/readyz/voter"), m.name)
	}
}

func TestLeftoverVoteCreatesNoCluster(t *testing.T) {
	for name, at := range map[string]int{"at the founder": 0, "at another node": 2} {
		eachProgram(t, name, func(t *testing.T, w *world, start program) {
			form(t, w, start)
			stopAll(w)
			emptyExcept(t, w.members[at], voteFile)
			emptyExcept(t, w.members[1], "")
			emptyExcept(t, w.members[2-at], "")
			startBriefly(t, start, w.members...)
			assertUnformatted(t, w.members...)

			w.members[at].process.Kill()
			emptyExcept(t, w.members[at], "")
			startBriefly(t, start, w.members[at])
			assert.True(t, isFounder(w.members[0]))
		})
	}
	eachProgram(t, "at an only voter", func(t *testing.T, w *world, start program) {
		m := alone(t, w, start)
		m.process.Kill()
		emptyExcept(t, m, voteFile)
		form(t, &world{members: w.members[:1]}, start)
		assertUnformatted(t, m)
		assert.NotContains(t, m.output(), "quorate.format=bootstrap", "that is set already")
		assert.Contains(t, m.output(), voteFile+" is left from a cluster")
	})
}

func TestLeftoverVoteAllowsJoining(t *testing.T) {
	for name, settings := range map[string][]string{
		"bootstrap":           {"quorate.format=bootstrap"},
		"auto":                {"quorate.format=auto"},
		"two log directories": {"log.dirs=/data,/data2", "quorate.format=auto"},
		"discovery": {
			"unstable.feature.versions.enable=true", "quorate.format.release.version=4.5-IV0-quorate", "quorate.format=never",
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				for _, m := range w.members {
					m.settings = settings[:len(settings)-1]
				}
				form(t, w, startKraftd)
				m := w.members[0]
				m.process.Kill()
				emptyExcept(t, m, voteFile)
				m.settings = settings
				form(t, &world{members: w.members[:1]}, startKraftd)
				assertVote(t, w, m)
			})
		})
	}
}

func TestProcessThatHasRunAgreesToNoFounder(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		form(t, w, startKraftd)
		others := &world{members: w.members[:2]}
		stopAll(others)
		time.Sleep(10 * time.Second) // until the remaining node has stored its last vote
		for _, m := range w.members {
			emptyExcept(t, m, "")
		}
		time.Sleep(15 * time.Second)
		require.Contains(t, get(t, w, w.members[2].name+httpPort, "/readyz"), "this process has been part of a cluster")
		startBriefly(t, startKraftd, others.members...)
		assertUnformatted(t, w.members...)
	})
}

func TestEmptiedStaticVoterExits(t *testing.T) {
	for _, setting := range []string{"quorate.unformatted.voters=true", "quorate.format=always", "quorate.format=bootstrap"} {
		t.Run(setting, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				for _, m := range static(w.members) {
					m.settings = []string{setting, "unstable.feature.versions.enable=true"}
				}
				form(t, w, startKraftd)
				running, restarted := w.members[0], w.members[1]
				emptyExcept(t, running, "")
				time.Sleep(15 * time.Second)
				restarted.process.Kill()
				emptyExcept(t, restarted, voteFile)
				startKraftd(t, restarted)
				time.Sleep(5 * time.Second)
				assertUnformatted(t, running, restarted)
				assert.Contains(t, running.output(), "would vote again without its log")
				assert.Contains(t, restarted.output(), voteFile+" is left from a cluster")
			})
		})
	}
}

func TestUnmountedStaticVoterExitsBesideOtherEntries(t *testing.T) {
	for _, entry := range []string{"not-mounted", path.Base(logDir)} {
		t.Run(entry, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				for _, m := range static(w.members) {
					m.settings = []string{"quorate.unformatted.voters=true", "unstable.feature.versions.enable=true"}
				}
				form(t, w, startKraftd)
				m := w.members[0]
				require.NoError(t, fs.MkdirAll(m.computer.Disk(), path.Join(volume, entry)))
				require.NoError(t, m.computer.Exchange(dataDir, volume))
				time.Sleep(15 * time.Second)
				assertUnformatted(t, m)
				assert.Contains(t, m.output(), "would vote again without its log")
			})
		})
	}
}

func TestFilesAreCopiedToAWaitingNode(t *testing.T) {
	eachProgram(t, "", func(t *testing.T, w *world, start program) {
		m := w.members[0]
		start(t, m)
		time.Sleep(2 * time.Second)
		formatVolume(t, m)
		disk := m.computer.Disk()
		require.NoError(t, simhost.Copy(disk, dataDir, disk, volume))
		before := tree(t, disk, dataDir)
		startBriefly(t, start, w.members[1:]...)
		assert.Equal(t, before, tree(t, disk, dataDir))
		assert.Contains(t, m.output(), "has appeared while the node was waiting")
	})
}

// With creation switched off, as the manual advises, nodes that start before their volumes are mounted wait for them.
func TestCreationSwitchedOff(t *testing.T) {
	eachProgram(t, "", func(t *testing.T, w *world, start program) {
		form(t, w, start)
		stopAll(w)
		for _, m := range w.members {
			m.onlyJoins, m.settings = true, []string{"quorate.format=auto"}
			require.NoError(t, m.computer.Exchange(dataDir, volume))
		}
		startBriefly(t, start, w.members...)
		assertUnformatted(t, w.members...)
		for _, m := range w.members {
			require.NoError(t, m.computer.Exchange(dataDir, volume))
			time.Sleep(2 * time.Second)
			assert.Contains(t, m.output(), remedy)
		}
		logged := len(w.members[0].output())
		form(t, w, start)
		assert.Regexp(t, "is Leader|is Follower|new leader", w.members[0].output()[logged:])
	})
}

func TestTwinsWithAutoJoinWarn(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		const warning = "has the same node.id"
		original, twin := w.members[1], w.members[2]
		for _, m := range w.members {
			m.list = m.list[:2]
		}
		form(t, &world{members: w.members[:2]}, startKraftd)
		assert.NotContains(t, original.output(), warning)
		twin.id = original.id
		form(t, &world{members: w.members[2:]}, startKraftd)
		assert.Contains(t, original.output(), warning)
	})
}
