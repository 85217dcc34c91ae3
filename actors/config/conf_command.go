package config

import (
	"fmt"
	"strings"

	"troupe/wire"
)

// ConfCommandOutput returns the configuration as the four-letter word conf shows it. The sizes are those of StateDir
// and LogDir in bytes. If the kernel chose the port, the caller has to set ClientPort first.
func (c Config) ConfCommandOutput(dataDirSize, dataLogSize int64) string {
	lines := []string{
		fmt.Sprintf("clientPort=%d", port(c.ClientPort, !c.Secure.Only)),
		fmt.Sprintf("secureClientPort=%d", port(c.Secure.Port, c.Secure.Port != 0)),
		"dataDir=" + c.StateDir(),
		fmt.Sprintf("dataDirSize=%d", dataDirSize),
		"dataLogDir=" + c.LogDir(),
		fmt.Sprintf("dataLogSize=%d", dataLogSize),
		fmt.Sprintf("tickTime=%d", c.TickTime.Milliseconds()),
		fmt.Sprintf("maxClientCnxns=%d", c.MaxClientCnxns),
		fmt.Sprintf("minSessionTimeout=%d", c.MinSessionTimeout.Milliseconds()),
		fmt.Sprintf("maxSessionTimeout=%d", c.MaxSessionTimeout.Milliseconds()),
		fmt.Sprintf("clientPortListenBacklog=%d", c.ClientPortListenBacklog),
		fmt.Sprintf("serverId=%d", c.ReportedID()),
	}
	if c.Keeper.File {
		lines = append(c.keeperConf(), lines...)
	}
	return strings.Join(lines, "\n") + "\n" + c.confMembershipLines()
}

// ReportedID returns the server id that operators are shown. It is 0 for a standalone server, for which ZooKeeper does
// not read myid. Keeper always reports its server_id.
func (c Config) ReportedID() wire.ServerID {
	if !c.Ensemble() && !c.Keeper.File {
		return 0
	}
	return c.MyID
}

// port returns the port number n if the port is enabled, and otherwise -1, as the conf command prints it.
func port(n int, is bool) int {
	if !is {
		return -1
	}
	return n
}

// confMembershipLines returns the ensemble's part of the answer to conf, without a trailing newline.
func (c Config) confMembershipLines() string {
	if !c.Ensemble() {
		return ""
	}
	self := c.Self()
	return fmt.Sprintf("initLimit=%d\nsyncLimit=%d\nelectionAlg=3\nelectionPort=%d\nquorumPort=%d\npeerType=%d\nmembership: \n%s",
		c.InitLimit, c.SyncLimit, self.ElectionPort, self.QuorumPort, self.Role, c.ConfigZnodeData())
}
