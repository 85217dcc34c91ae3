package peermsg

import "troupe/wire"

// Health is a server's response to a peer that has damaged files and needs to know whether a quorum can do without its
// data. It is sent in a NodeInfo. Releases up to commit a337e7b8 do not send it.
type Health struct {
	Server           wire.ServerID `json:"server"`
	ClusterID        string        `json:"ensemble,omitempty"` // the cluster id
	Serving          bool          `json:"serving,omitempty"`  // the server is a leader or a synchronized learner
	Damaged          bool          `json:"damaged,omitempty"`  // the server has found corruption in its own files
	LastZxidPerEpoch []wire.Zxid   `json:"ends,omitempty"`     // last zxid of each epoch in the server's log, newest first
	Membership       string        `json:"servers,omitempty"`  // the active configuration, as in /zookeeper/config
}
