package importer

import (
	"troupe/actors/config"
	"troupe/wire"
)

// RecordedZxid returns the last zxid that a server has imported from ZooKeeper's files, or 0 if that is not known. Unlike the
// server's data, the record outlasts a restore and a snapshot from the leader.
func RecordedZxid(cfg *config.Config) wire.Zxid { return readRecord(cfg).zxid }
