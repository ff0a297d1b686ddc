package formats

import (
	"encoding/base64"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
)

// The values here are taken from Kafka's manual and ours, and not from the code that they test.

// These keys of the settings are used in several places.
const (
	UnstableKey = "unstable.feature.versions.enable"
	VotersKey   = "controller.quorum.voters"
	serversKey  = "controller.quorum.bootstrap.servers"
	rolesKey    = "process.roles"
)

// IDRelease is the metadata.version that stores the cluster id, and IDLevel its number.
const IDRelease, IDLevel = "4.5-IV0-quorate", 10034

// The levels of metadata.version that Kafka has. Only the last is unstable.
const firstLevel, lastLevel = 7, 34

var (
	releases = strings.Fields("3.3 3.3-IV3 3.4 3.5 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6 3.7 3.7-IV0 3.8 3.9 3.9.1 " +
		"4.0 4.0-IV0 4.0-IV1 4.0.0 4.1 4.1-IV0 4.2 4.3 4.4 4.4-IV0 4.4-IV2")
	// features has each name with its highest level.
	features = []struct {
		name string
		max  int
	}{{"eligible.leader.replicas.version", 1}, {"group.version", 1}, {"share.version", 2}, {"streams.version", 1}, {"transaction.version", 2}}
	// directoryIDs are those that the lines name. All others in their files are random.
	directoryIDs = []string{"JEXY6aqzQY-32P5TStzaFg", "MvDxzVmcRsaTz33bUuRU6A", "7aXHnmUJTkCBoMvL0-3mDw", "k1yq_3DqQn6xv0sQb0n7Zg"}
)

// drawer builds one line.
type drawer struct {
	*Line
	*rand.Rand
	id int
	// dirs are the log directories below the root, beginning with that of the metadata.
	dirs []string
}

func pick[T any](d drawer, of ...T) T { return of[d.IntN(len(of))] }

func (d drawer) oneIn(n int) bool { return d.IntN(n) == 0 }

// Lines returns the same lines at every call: some without a mistake, and each mistake on a few drawn lines.
var Lines = sync.OnceValue(func() (lines []Line) {
	const correct, perMistake = 220, 3
	for i := range correct {
		lines = append(lines, *draw(0, i).Line)
	}
	add := func(kind uint64, mistakes []func(drawer), times int) {
		for i := range times * len(mistakes) {
			d := draw(kind, i)
			d.Mistaken = true
			mistakes[i/times](d)
			lines = append(lines, *d.Line)
		}
	}
	add(1, mistakes(), perMistake)
	add(2, []func(drawer){drawer.usedDirectories}, 100)
	add(3, sizes(), 1)
	add(4, levels(), 1)
	return lines
})

// draw returns a line whose choices are each valid. Some of them exclude each other.
func draw(kind uint64, number int) drawer {
	d := drawer{
		Line: &Line{Settings: map[string]string{}, Files: map[string]string{}, Passwords: map[Account]string{}},
		Rand: rand.New(rand.NewPCG(kind, uint64(number))),
	}
	d.id = pick(d, 0, 1, 1, 15, 3000, math.MaxInt32)
	d.Settings["node.id"], d.Settings["controller.listener.names"] = fmt.Sprint(d.id), "CONTROLLER"
	d.ClusterID = pick(d, "MkU3OEVBNTcwNTJENDM2Qg", "5L6g3nShT-eMCtK--X86sw", "c", "my cluster", `a=b:c#d!e\f`, "Köln-東京")
	d.dirs = d.drawDirectories()
	d.drawRole()
	d.drawVersion()
	for _, f := range features {
		if d.oneIn(6) {
			d.addFeature(fmt.Sprint(f.name, "=", d.IntN(f.max+1)))
		}
	}
	for _, name := range []string{"alice", "Zoë=1"} {
		for _, mechanism := range []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} {
			if d.oneIn(7) {
				d.drawCredential(Account{mechanism, name})
			}
		}
	}
	if d.oneIn(5) {
		d.Other = []string{pick(d, "--ignore-formatted", "-g")}
	}
	d.Twice = kind == 0 && d.oneIn(5)
	return d
}

func (d drawer) drawDirectories() (dirs []string) {
	dirs = []string{"a", "b", "c/d"}[:1+d.IntN(3)]
	key := pick(d, "log.dirs", "log.dirs", "log.dir")
	d.Settings[key] = root + "/" + strings.Join(dirs, ","+root+"/")
	if d.oneIn(2) {
		return dirs
	}
	own := pick(d, "m", dirs[len(dirs)-1])
	d.Settings["metadata.log.dir"] = root + "/" + own
	return append([]string{own}, slices.DeleteFunc(dirs, func(dir string) bool { return dir == own })...)
}

// drawRole draws the node's roles, its address and its kind of quorum.
func (d drawer) drawRole() {
	roles, addr := pick(d, "controller", "controller", "controller", "broker", "broker,controller"), pick(d, "one.test:9093", "127.0.0.1:1", "10.0.0.1:65535")
	d.setRoles(roles, addr)
	if roles == "controller" && d.oneIn(4) {
		d.Settings["listeners"], d.Settings["advertised.listeners"] = "CONTROLLER://0.0.0.0:19093", "CONTROLLER://"+addr
	}
	switch choice := d.IntN(5); {
	case choice < 2 && roles == "broker":
		d.Settings[VotersKey] = "7@two.test:9093"
	case choice < 2:
		d.Settings[VotersKey] = fmt.Sprint(d.id, "@", addr, pick(d, "", ",7@two.test:9093,8@three.test:9093"))
	default:
		d.Settings[serversKey] = "two.test:9093"
	}
	level := 1
	switch {
	case d.Settings[VotersKey] != "":
		level, d.Quorum = 0, pick(d, nil, nil, []string{"--no-initial-controllers"})
	case roles == "broker" && d.oneIn(2):
	case roles != "broker" && d.oneIn(3):
		d.Quorum = []string{pick(d, "--standalone", "-s")}
	case d.oneIn(3):
		d.Quorum = []string{pick(d, "--no-initial-controllers", "-N")}
	default:
		first := pick(d, d.id, 1)
		voters := []string{fmt.Sprint(first, "@", addr, ":", directoryIDs[0]), "3@three.test:9093:" + directoryIDs[1], "2@two.test:9093:" + directoryIDs[2]}
		voters = voters[:1+d.IntN(len(voters))]
		d.Quorum = []string{pick(d, "--initial-controllers", "-I"), strings.Join(voters, pick(d, ",", ", "))}
		if first > 3 && len(voters) > 1 {
			d.differs(sortedVoters)
		}
	}
	if d.oneIn(6) {
		d.addFeature(fmt.Sprint("kraft.version=", level))
	}
}

func (d drawer) setRoles(roles, addr string) {
	d.Settings[rolesKey] = roles
	d.Settings["listeners"] = map[string]string{
		"controller": "CONTROLLER://" + addr, "broker": "PLAINTEXT://one.test:9092", "broker,controller": "PLAINTEXT://one.test:9092,CONTROLLER://" + addr,
	}[roles]
	delete(d.Settings, "advertised.listeners")
}

func (d drawer) drawVersion() {
	if d.oneIn(3) {
		d.Settings[UnstableKey] = pick(d, "true", "true", "false")
	}
	switch d.IntN(8) {
	case 0, 1:
		d.Metadata = append(d.Metadata, pick(d, "--release-version", "-r"), pick(d, releases...))
	case 2, 3:
		d.addFeature(fmt.Sprint("metadata.version=", firstLevel+d.IntN(lastLevel-firstLevel+1)))
	case 4:
		d.Settings[UnstableKey] = "true"
		d.Metadata = append(d.Metadata, pick(d, []string{"-r", IDRelease}, []string{"--release-version", IDRelease}, []string{"-f", fmt.Sprint("metadata.version=", IDLevel)})...)
		d.differs(idInTheLog)
	}
}

func (d drawer) addFeature(text string) {
	d.Metadata = append(d.Metadata, pick(d, "--feature", "-f"), text)
}

func (d drawer) addCredential(text string) {
	d.Metadata = append(d.Metadata, pick(d, "--add-scram", "-S"), text)
}

// drawCredential always gives a salt, since a random one would change the files.
func (d drawer) drawCredential(a Account) {
	quote := pick(d, "", `"`)
	salt := base64.StdEncoding.EncodeToString(fmt.Append(nil, d.Uint64()))
	items := []string{"name=" + quote + a.Name + quote, "salt=" + quote + salt + quote}
	if d.oneIn(3) {
		items = append(items, "saltedpassword="+quote+"YCE="+quote)
	} else {
		d.Passwords[a] = pick(d, "hunter2", "hunter2 = [ä]")
		items = append(items, "password="+quote+d.Passwords[a]+quote)
	}
	if d.oneIn(4) {
		items = append(items, "iterations="+pick(d, "4096", "4097", "16384"))
	}
	d.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
	d.addCredential(a.Mechanism + "=[" + strings.Join(items, ",") + "]")
}

func (d drawer) differs(by *Difference) {
	if by != nil {
		d.Differences = append(d.Differences, by)
	}
}
