package starts

// This file starts kraftd from flags alone, and with odd values of each flag.

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/quorate/quorate/impl/config"
	"github.com/quorate/quorate/impl/fs"
	"github.com/quorate/quorate/impl/kraftd"
	"github.com/quorate/quorate/internal/simulation/simcluster"
	"github.com/quorate/quorate/internal/simulation/simcluster/controllers"
	"github.com/quorate/quorate/spec/clusterid"
)

// Each flag of kraftd start gets each of these values, so a new flag needs no entry here. Some flags accept some of them.
var oddValues = []string{"", "-1", "-1s", "x", "x:y", "1@x", "x@x:1", "1@x:1,1@y:1", "/missing/file"}

// flagsOf returns the flags that make a node one of some voters, without a configuration.
func flagsOf(n *node, voters ...*node) []string {
	var listed []string
	for _, v := range voters {
		listed = append(listed, fmt.Sprint(v.id, "@", v.Addr()))
	}
	return []string{
		fmt.Sprint("--id=", n.id), "--dir=" + simcluster.DataDir, "--voters=" + strings.Join(listed, ","),
		fmt.Sprint("--fetch-timeout=", fetchTimeout), fmt.Sprint("--election-timeout=", fetchTimeout/2),
	}
}

// oddFlags tries every flag with odd values, alone and beside a configuration. The node must serve, or refuse and name the flag or
// its value. A refusal of its usage must leave no file.
func oddFlags(t *Trial) {
	n := t.newNode(1)
	delete(n.settings, traceKey)
	n.settings["log.dirs"], n.settings["quorate.format"] = simcluster.DataDir, config.FormatAlways
	t.Environ = []string{"CLUSTER_ID=" + idText(clusterid.OfA)}
	kraftd.StartCommand().Flags().VisitAll(func(flag *pflag.Flag) {
		for _, value := range oddValues {
			n.tryFlag(flagsOf(n, n), flag.Name, value)
		}
		if flag.Name != "config" {
			n.tryFlag(controllers.ConfigFlags(), flag.Name, flag.DefValue)
		}
	})
}

func (n *node) tryFlag(others []string, name, value string) {
	t := n.t
	t.must(fs.RemoveAll(n.Disk(), simcluster.DataDir))
	given := fmt.Sprintf("--%s=%s", name, value)
	n.flags = append(others, given)
	n.start()
	t.await("the node serves or exits with "+given, func() bool { return !n.isBusy || n.said("msg=started") })
	if n.isBusy {
		n.stop()
		return
	}
	text := string(n.output)
	namesCause := strings.Contains(text, "-"+name) || value != "" && strings.Contains(text, value)
	t.require(namesCause, "kraftd start exits with %s, but does not name it: %s", given, text)
	isUsage := strings.HasPrefix(n.exit.Error(), "exit code 2")
	t.require(!isUsage || !n.has(simcluster.DataDir), "kraftd start has refused %s after it had created its directory", given)
}
