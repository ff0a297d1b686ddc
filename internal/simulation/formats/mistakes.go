package formats

// This file lists the mistakes that a drawn command line may have.

import (
	"fmt"
	"slices"
	"strings"
)

// texts lists values by the difference that applies to them. Where there is none, only Kafka says whether a value is wrong.
type texts []struct {
	differs *Difference
	values  []string
}

// each returns a mistake for each value.
func (t texts) each(use func(drawer, string)) (mistakes []func(drawer)) {
	for _, group := range t {
		for _, value := range group.values {
			mistakes = append(mistakes, func(d drawer) {
				use(d, value)
				d.differs(group.differs)
			})
		}
	}
	return mistakes
}

// mistakes returns the changes that make a part of a line wrong, absent or repeated.
func mistakes() []func(drawer) {
	one, two := directoryIDs[0], directoryIDs[1]
	const sha256, rest = "SCRAM-SHA-256=", ",salt=N3E=,password=hunter2"
	quorumFlags := texts{{nil, []string{"", "-s", "-I 7@h:1:" + one, "-N", "-s -N", "-N -I 7@h:1:" + one}}}
	return slices.Concat(
		texts{
			{nil, []string{"", "9.9", "3.2", "3.3-IV2", "4.4-IV3", "4", "4.5", "4.5-IV0", "4.5-IV1", IDRelease}},
		}.each(func(d drawer, release string) { d.plainMetadata().Metadata = []string{"--release-version", release} }),

		texts{
			{nil, []string{
				"metadata.version=6", "metadata.version=34", "metadata.version=36", "kraft.version=0", "kraft.version=1", "foo=1", "foo=0", "=1",
				"group.version", "group.version=x", "group.version=-1", "group.version=2", "group.version=65537", "share.version=3", " group.version = 0",
				"kraft.version=2",
			}},
		}.each(func(d drawer, feature string) { d.plainMetadata().addFeature(feature) }),

		texts{
			{nil, []string{
				"foo", "SCRAM-SHA-1=[name=a" + rest + "]", sha256 + "name=a" + rest + "]", sha256 + "[name=a" + rest, sha256 + "[name=a]",
				sha256 + "[password=hunter2]", sha256 + "[name=a,foo=c" + rest + "]", sha256 + "[name=a,b" + rest + "]",
				sha256 + "[name=a,iterations=x" + rest + "]", sha256 + "[name=a,saltedpassword=YCE=]",
				sha256 + "[name=a,saltedpassword=?,salt=N3E=]", sha256 + "[name=a,password=hunter2,salt=?]",
				sha256 + "[name=a,iterations=4095" + rest + "]", sha256 + "[name=a,iterations=16385" + rest + "]",
			}},
			{emptyValue, []string{sha256 + "[name=" + rest + "]", sha256 + "[name=a,salt=N3E=,password=]", sha256 + "[name=a,salt=N3E=,saltedpassword=]"}},
			{notUTF8, []string{sha256 + "[name=\xff" + rest + "]"}},
			{givenTwice, []string{sha256 + "[name=a,name=b" + rest + "]", sha256 + "[name=a,saltedpassword=YCE=" + rest + "]"}},
		}.each(func(d drawer, credential string) { d.plainMetadata().addCredential(credential) }),

		texts{
			{nil, []string{"", "1", "x@h:1:" + one, "1@h:1", "1@h:x:" + one, "1@h:1:JEXY", "1@h:1:" + one + ",1@h:2:" + two}},
			{ipv6, []string{"1@[::1]:1:" + one}},
			{unusableVoter, []string{"-1@h:1:" + one, "1@h:0:" + one, "1@0.0.0.0:1:" + one, "1@h:1:AAAAAAAAAAAAAAAAAAAAAQ"}},
			{givenTwice, []string{"1@h:1:" + one + ",2@h:2:" + one, "1@h:1:" + one + ",2@h:1:" + two}},
		}.each(func(d drawer, voters string) { d.dynamic().Quorum = []string{"--initial-controllers=" + voters} }),

		quorumFlags.each(func(d drawer, flags string) { d.Quorum = strings.Fields(flags) }),
		quorumFlags.each(func(d drawer, flags string) { d.plainController().Quorum = strings.Fields(flags) }),

		texts{
			{nil, []string{""}},
			{paddedID, []string{" c", "a\tb"}},
			{notUTF8, []string{"\xff"}},
		}.each(func(d drawer, id string) { d.ClusterID = id }),

		texts{
			{nil, []string{
				"node.id=", "node.id=-1", "node.id=2147483648", "broker.id=5", "process.roles=", "process.roles=voter", "controller.listener.names=",
				"controller.listener.names=OTHER", "listeners=CONTROLLER://h", VotersKey + "=1@h", VotersKey + "=6@h:1", UnstableKey + "=yes", "min.insync.replicas=0",
			}},
		}.each(func(d drawer, setting string) {
			key, value, _ := strings.Cut(setting, "=")
			d.Settings[key] = value
		}),

		[]func(drawer){
			func(d drawer) { d.Other = []string{pick(d, "--what", "more")} },
			func(d drawer) { d.Other = []string{"--initial-controllers", ""} },
			func(d drawer) { d.Other = []string{"--cluster-id", "second"} },
			func(d drawer) { d.plainMetadata().Metadata = []string{"-r", "3.9", "-r", "4.0"} },
			func(d drawer) { d.plainMetadata().Metadata = []string{"-r", "4.0", "-f", "metadata.version=20"} },
			func(d drawer) {
				d.plainMetadata().Metadata = []string{"-f", "group.version=0", "-f", "group.version=0"}
			},
			func(d drawer) {
				d.plainMetadata().Metadata = []string{"-f", "group.version=0", "-f", "group.version=1"}
				d.differs(givenTwice)
			},
			func(d drawer) {
				d.plainMetadata().Metadata = slices.Repeat([]string{"-S", sha256 + "[name=a" + rest + "]"}, 2)
				d.differs(givenTwice)
			},
			func(d drawer) {
				d.plainMetadata().Metadata = []string{"-r", "3.5-IV1", "-S", sha256 + "[name=a" + rest + "]"}
			},
			func(d drawer) { d.plainMetadata().Metadata = []string{"-r", "4.0-IV0", "-f", features[0].name + "=1"} },
			func(d drawer) {
				d.dynamic().setRoles("broker", "")
				d.plainMetadata().Quorum = pick(d, nil, []string{"-s"})
				d.addFeature(pick(d, "kraft.version=0", "kraft.version=1"))
			},
			func(d drawer) {
				d.dynamic().setRoles("controller", ":9093")
				d.Quorum = []string{"-s"}
				d.differs(hostName)
			},
			func(d drawer) {
				d.dynamic().setRoles("controller", "[::1]:9093")
				d.Quorum = []string{"-s"}
				d.differs(ipv6)
			},
			func(d drawer) {
				d.dynamic().setRoles("controller", "0.0.0.0:9093")
				d.Quorum = []string{"-s"}
				d.differs(unusableVoter)
			},
			func(d drawer) { d.Settings["quorate.unformatted.voters"], d.plainMetadata().ClusterID = "true", "" },
			func(d drawer) { d.withoutID() },
			func(d drawer) {
				d.withoutID().Other = []string{"-g"}
				d.Files[d.dirs[0]+metaFile] = fmt.Sprintf("version=1\nnode.id=%d\ncluster.id=c\ndirectory.id=%s\n", d.id, directoryIDs[3])
				d.differs(idNotRepeated)
			},
		},
	)
}

// plainMetadata drops the flags that choose features and credentials, so that none of them hides a mistake.
func (d drawer) plainMetadata() drawer {
	d.Metadata, d.Differences = nil, slices.DeleteFunc(d.Differences, func(by *Difference) bool { return by == idInTheLog })
	delete(d.Settings, UnstableKey)
	return d
}

// dynamic drops the static voters.
func (d drawer) dynamic() drawer {
	if d.Settings[VotersKey] != "" {
		delete(d.Settings, VotersKey)
		d.plainMetadata().Settings[serversKey] = "two.test:9093"
	}
	return d
}

// withoutID leaves the cluster id to the first leader.
func (d drawer) withoutID() drawer {
	d.plainMetadata()
	d.Settings["quorate.unformatted.voters"], d.Settings[UnstableKey] = "true", "true"
	d.ClusterID, d.Metadata = "", []string{"-r", IDRelease}
	d.differs(idInTheLog)
	d.differs(idFromLeader)
	return d
}

const metaFile, segmentFile = "/meta.properties", "/__cluster_metadata-0/00000000000000000000.log"

// usedDirectories gives some directories a meta.properties, which may be wrong.
func (d drawer) usedDirectories() {
	d.plainMetadata()
	d.ClusterID, d.Other = "c", pick(d, nil, []string{"-g"}, []string{"-g"}, []string{"-g"})
	meta := func(version, node int, cluster string) string {
		return fmt.Sprintf("version=%d\nnode.id=%d\n%sdirectory.id=%s\n", version, node, cluster, directoryIDs[3])
	}
	const ours = "cluster.id=c\n"
	name := pick(d, d.dirs...) + metaFile
	switch d.IntN(10) {
	case 0:
		d.Files[name] = meta(1, d.id, "cluster.id=other\n")
	case 1:
		d.Files[name] = meta(1, 5, ours)
	case 2:
		d.Files[name] = pick(d, "version=7\n", meta(1, d.id, ""), "version=1\n"+ours)
		d.differs(unreadable)
	case 3: // several directories are copies
		for _, dir := range d.dirs {
			d.Files[dir+metaFile] = meta(1, d.id, ours)
		}
	case 4: // the directory has the id of an initial voter
		d.Files[name] = strings.Replace(meta(1, d.id, ours), directoryIDs[3], directoryIDs[0], 1)
	case 5, 6: // a broker has started without formatting
		d.setRoles("broker", "")
		d.dynamic().Quorum = nil
		d.Files[name] = fmt.Sprintf("version=2\nnode.id=%d\ndirectory.id=%s\n", d.id, "ZGlyZWN0b3J5LW9mLWEtbg")
		if name == d.dirs[0]+metaFile && d.oneIn(2) {
			d.Files[d.dirs[0]+segmentFile] = "records of some cluster"
		}
		d.differs(startedWithoutID)
	default:
		d.Files[name] = meta(1, d.id, ours)
		if name == d.dirs[0]+metaFile {
			d.Files[d.dirs[0]+segmentFile] = "records of this cluster"
		}
	}
}

// levels returns a line for each metadata.version, with the features that it has by default.
func levels() (lines []func(drawer)) {
	for level := firstLevel; level <= lastLevel; level++ {
		lines = append(lines, func(d drawer) {
			d.plainController().Settings[UnstableKey] = "true"
			d.addFeature(fmt.Sprint("metadata.version=", level))
		})
	}
	return lines
}

// plainController makes the node a controller that will join a quorum.
func (d drawer) plainController() drawer {
	d.setRoles("controller", "one.test:9093")
	d.dynamic().plainMetadata()
	d.Quorum, d.Differences = []string{"-N"}, nil
	return d
}

// sizes returns lines on both sides of the limits of a bootstrap.
func sizes() (lines []func(drawer)) {
	const records, bytes, longName = 10_000, 8 << 20, 32_000
	for _, size := range []struct {
		release           string
		credentials, name int
		differs           *Difference
	}{
		{"3.6-IV0", records - 1, 0, smallBatches}, {"3.6-IV0", records, 0, tooLarge}, {"3.6-IV1", records, 0, smallBatches},
		{"4.4", bytes/longName - 1, longName, smallBatches}, {"4.4", bytes / longName, longName, tooLarge},
	} {
		lines = append(lines, func(d drawer) {
			d.plainController().Metadata = []string{"-r", size.release}
			for i := range size.credentials {
				d.addCredential(fmt.Sprintf("SCRAM-SHA-256=[name=%0*d,salt=N3E=,saltedpassword=YCE=]", size.name, i))
			}
			d.differs(size.differs)
		})
	}
	return lines
}
