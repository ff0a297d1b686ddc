//go:build interop

package interop

// This file has the changes of TestInject to processes, links, settings and files.

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/quorate/quorate/impl/node/loopback"
)

func pick[T any](c *target, list ...T) T { return list[c.IntN(len(list))] }

func pickKey[T any](c *target, m map[string]T) string {
	return pick(c, slices.Sorted(maps.Keys(m))...)
}

// inject makes one random change. Whether a setting or a file matters is left to the client to find out.
func (c *target) inject() injection {
	m := pick(c, c.members...)
	truth := injection{Cluster: c.description, Kind: pick(c, "process", "process", "link", "setting", "setting", "setting", "setting", "file", "file", "file")}
	for truth.Kind == "link" && c.links[m.id] == nil {
		m = pick(c, c.members...)
	}
	truth.Node = m.id
	const interruption = 8 * time.Second
	switch passes := c.IntN(3) == 0; {
	case truth.Kind == "link":
		name := pickKey(c, c.links[m.id])
		how, l := pick(c, "cut", "stall"), c.links[m.id][name]
		truth.Change, truth.Broken = how+" the link "+name, "a link is cut"
		l.stalls.Store(how == "stall")
		l.cut.Store(true)
		if passes {
			time.Sleep(interruption)
			l.cut.Store(false)
			truth.Change, truth.Broken = truth.Change+" for a while", ""
		}
	case truth.Kind == "process" && c.IntN(3) == 0:
		truth.Change, truth.Broken = "pause", "a process is paused"
		require.NoError(c, m.process.Process.Signal(syscall.SIGSTOP))
		if passes {
			time.Sleep(interruption)
			require.NoError(c, m.process.Process.Signal(syscall.SIGCONT))
			truth.Change, truth.Broken = "pause for a while", ""
		}
	default:
		if truth.Change = pick(c, "kill", "stop"); truth.Change == "kill" {
			m.process.Kill()
		} else {
			stop(c.T, m.process)
		}
		switch truth.Kind {
		case "setting":
			truth.Change += ", " + c.changeSetting(m)
		case "file":
			truth.Change += ", " + c.changeFile(m)
		}
		if passes || truth.Kind != "process" {
			truth.Change += ", start"
			c.launch(m)
			// A broker may wait in vain for the controllers, so the wait is bounded.
			for end := time.Now().Add(40 * time.Second); m.process.Running() && c.logged(m, "Kafka Server started") < m.starts && time.Now().Before(end); {
				time.Sleep(200 * time.Millisecond)
			}
		}
	}
	return truth
}

var loopbackAddress = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// changeSetting changes a setting that identifies or connects the node, or any number or switch that Kafka defines.
// Addresses stay on loopback, and directories in the run's directory.
func (c *target) changeSetting(m *member) string {
	values := map[string]string{
		"node.id": strconv.Itoa(m.id), "log.dirs": m.dir, "process.roles": "controller", "listeners": "CONTROLLER://" + m.addr, "advertised.listeners": "",
		"controller.quorum.voters": m.voters, "controller.quorum.bootstrap.servers": "", "controller.listener.names": "CONTROLLER", "listener.security.protocol.map": "",
	}
	for key, value := range values {
		if values[key] = cmp.Or(m.settings[key], value); values[key] == "" {
			delete(values, key)
		}
	}
	if c.IntN(2) == 0 {
		values = c.kafkaDefaults()
	}
	key := pickKey(c, values)
	value := cmp.Or(m.settings[key], values[key])
	replaceOne := func(old []string, with string) string { return strings.Replace(value, pick(c, old...), with, 1) }
	switch n, err := strconv.ParseInt(value, 10, 64); {
	case key == "node.id":
		value = strconv.Itoa((m.id+c.IntN(7))%8 + 1)
	case key == "log.dirs":
		value = replaceOne(strings.Split(value, ","), m.dir+"-other")
	case key == "process.roles":
		value = pick(c, slices.DeleteFunc([]string{"broker", "controller", "broker,controller"}, func(s string) bool { return s == value })...)
	case key == "controller.listener.names":
		value = pick(c, "PLAINTEXT", "QUORUM")
	case key == "listener.security.protocol.map":
		entry := pick(c, strings.Split(value, ",")...)
		value = strings.Replace(value, entry, strings.TrimSuffix(entry, "PLAINTEXT")+pick(c, "SSL", "SASL_PLAINTEXT"), 1)
	case loopbackAddress.MatchString(value):
		value = replaceOne(loopbackAddress.FindAllString(value, -1), loopback.Addr(c.T))
	case err == nil:
		value = pick(c, "0", "1", "-1", fmt.Sprint(n/100), fmt.Sprint(n*10), value+"s")
	default:
		value = strconv.FormatBool(value != "true")
	}
	m.settings[key] = value
	return "set " + key + "=" + value
}

// kafkaDefaults returns the defaults of the integer and boolean settings of the Kafka release under test.
func (c *target) kafkaDefaults() map[string]string {
	text, err := os.ReadFile("../../impl/configdef/kafka.txt")
	require.NoError(c, err)
	defaults := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^(\S+)\tbroker\t(\S+)\t(?:INT|LONG|SHORT|BOOLEAN)\t=(\S+)`).FindAllStringSubmatch(string(text), -1) {
		if strings.Contains(m[1], kafka.version[:len("4.4")]) {
			defaults[m[2]] = m[3]
		}
	}
	require.NotEmpty(c, defaults)
	return defaults
}

// changeFile removes or damages a file or directory of a stopped node. Each kind of file is equally likely.
func (c *target) changeFile(m *member) string {
	kinds := map[string][]string{}
	for dir := range strings.SplitSeq(cmp.Or(m.settings["log.dirs"], m.dir), ",") {
		require.NoError(c, filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error {
			if info, _ := os.Stat(name); err == nil && (e.IsDir() || info.Size() > 0) {
				kind := fmt.Sprint(strings.Contains(name, metadataLogDir), e.IsDir(), name == dir)
				if !e.IsDir() {
					kind += strings.TrimLeft(e.Name(), "0123456789-")
				}
				kinds[kind] = append(kinds[kind], name)
			}
			return err
		}))
	}
	name := pick(c, kinds[pickKey(c, kinds)]...)
	change := pick(c, "remove", "truncate", "corrupt")
	b, err := os.ReadFile(name)
	switch {
	case err != nil || change == "remove": // a directory cannot be read
		change, err = "remove", os.RemoveAll(name)
	case change == "truncate":
		err = os.WriteFile(name, b[:c.IntN(len(b))], 0o644)
	default:
		at := c.IntN(len(b))
		for i := at; i < min(len(b), at+8); i++ {
			b[i] ^= 0x55
		}
		err = os.WriteFile(name, b, 0o644)
	}
	require.NoError(c, err)
	return change + " " + strings.TrimPrefix(name, c.dir+"/files/")
}
