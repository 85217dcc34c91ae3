package peermsg

import "troupe/wire"

// Health is a server's response to a peer that has damaged files and needs to know whether a quorum can do without its
// data. It is sent in a NodeInfo.
type Health struct {
	Server           wire.ServerID `json:"server"`
	ClusterID        string        `json:"ensemble,omitempty"` // the cluster id
	Serving          bool          `json:"serving,omitempty"`  // the server is a leader or a synchronized learner
	Damaged          bool          `json:"damaged,omitempty"`  // the server has found corruption in its own files
	LastZxidPerEpoch []wire.Zxid   `json:"ends,omitempty"`     // last zxid of each epoch in the server's log, newest first
	Membership       string        `json:"servers,omitempty"`  // the active configuration, as in /zookeeper/config

	History EpochHistory `json:"history,omitempty"`
	// LogIntact says that the log has all that the server has acknowledged, and LogLost that it may not. Neither is set
	// while the log is closed.
	LogIntact bool `json:"log_intact,omitempty"`
	LogLost   bool `json:"log_lost,omitempty"`
	// RecoverableZxid is set while the server waits for its repair: it could rebuild its data up to that zxid.
	RecoverableZxid *wire.Zxid `json:"recoverable,omitempty"`
}
