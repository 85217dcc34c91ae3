package peermsg

import "troupe/wire"

// Health is the response to a health check by a server with damaged files, which needs to know whether a quorum can do
// without its data. It is sent in a NodeInfo. Commit a337e7b8 and before do not send it.
type Health struct {
	Server     wire.ServerID `json:"server"`
	ClusterID  string        `json:"ensemble,omitempty"` // the cluster id
	Serving    bool          `json:"serving,omitempty"`  // the server is a leader or a synchronized learner
	Damaged    bool          `json:"damaged,omitempty"`  // the server has found corruption in its own files
	EpochEnds  []wire.Zxid   `json:"ends,omitempty"`     // the last record of each epoch in its log, newest first
	Membership string        `json:"servers,omitempty"`  // the active configuration, as in /zookeeper/config
}
