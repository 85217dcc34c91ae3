package peermsg

import "troupe/wire/schema"

// minClusterVersion maps the kinds of peer messages that commit 838eb4d cannot read to the versions that introduced them.
var minClusterVersion = map[uint8]uint8{
	(*ProgressReport)(nil).kind():     5,
	(*MemoryReport)(nil).kind():       schema.ClusterVersionMemoryAlarm,
	(*TenureHistory)(nil).kind():      schema.ClusterVersionEpochHistory,
	(*LogDiverged)(nil).kind():        schema.ClusterVersionEpochHistory,
	(*TransferLeadership)(nil).kind(): schema.ClusterVersionLeaderTransfer,
	(*QuorumCommit)(nil).kind():       7,
	(*PauseWrites)(nil).kind():        7,
	(*PauseWritesAck)(nil).kind():     7,
	(*ApplyLatency)(nil).kind():       7,
	(*FaultReport)(nil).kind():        schema.ClusterVersionFaultReport,
	(*QuorumRules)(nil).kind():        8, // and the receiver's Hello must announce it: see ConfigFile
	(*RunHistory)(nil).kind():         8, // likewise: see Hello.ReadsRuns
}

// MinClusterVersion returns the cluster version that the receiver of a message must support. An existing kind never gains a field,
// because earlier releases would reject it as malformed: add a new kind instead.
func MinClusterVersion(m PeerMessage) uint8 {
	return max(minClusterVersion[m.kind()], schema.ClusterVersionFirst)
}
