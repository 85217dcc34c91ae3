package peermsg

import (
	"encoding/json"
	"fmt"

	"troupe/wire"
	"troupe/wire/internal/pack"
)

// SplitBrainInfo describes a member's log history and state, for split brain detection. From each other's SplitBrainInfo, two servers
// reach the same verdict on whether they belong to one ensemble and, if not, which of them is fenced: see package node.
//
// It is sent as JSON in a NodeInfo and in a Hello, so that later versions can add fields. Releases of cluster version 6
// and before ignore it.
type SplitBrainInfo struct {
	Server    wire.ServerID `json:"server"`
	Address   string        `json:"address"`           // the member's quorum address
	ClusterID string        `json:"cluster,omitempty"` // the cluster id; "" until it is final

	// Invariant: AppliedZxid is committed in the leader history that this message carries.
	AppliedZxid  wire.Zxid    `json:"applied"`
	LastZxid     wire.Zxid    `json:"last"` // the last record in the log
	EpochHistory EpochHistory `json:"history,omitempty"`
	Znodes       int64        `json:"znodes"` // number of znodes that clients have created

	ConfigVersion    wire.Zxid `json:"version"` // version of the committed configuration; 0 for the initial configuration
	Voters           int       `json:"voters"`
	Members          []string  `json:"members,omitempty"` // quorum addresses of the members in the committed configuration
	ConnectedMembers []string  `json:"linked,omitempty"`  // quorum addresses of this member and of the members that it is connected to
	Seeds            []string  `json:"seeds,omitempty"`   // the member's discovery addresses

	Serving     bool `json:"serving,omitempty"` // the member serves clients as part of a quorum
	Leading     bool `json:"leading,omitempty"` // the member is the leader of that quorum
	IsSoleVoter bool `json:"alone,omitempty"`   // the member's own vote is a quorum
	Fenced      bool `json:"fenced,omitempty"`  // the member has stopped serving, because it was on the losing side of a split brain

	// StandaloneLog identifies the member's log if all of its records were written while the server ran standalone.
	StandaloneLog LogFingerprint `json:"standalone,omitzero"`
}

// LogFingerprint has hashes of the first and the last record of a log. A hash is 0 if that record was trimmed.
type LogFingerprint struct {
	Zxid            wire.Zxid `json:"zxid"` // zxid of the last record
	FirstRecordHash uint64    `json:"first"`
	LastRecordHash  uint64    `json:"last"`
}

// pack encodes l as JSON. It returns "" if l is nil.
func (l *SplitBrainInfo) pack() string {
	if l == nil {
		return ""
	}
	b, err := json.Marshal(l)
	if err != nil {
		panic(err) // unreachable: every field can be represented in JSON
	}
	return string(b)
}

func readLineage(u *pack.Reader) (l *SplitBrainInfo) {
	if text := u.String(); text != "" {
		if err := json.Unmarshal([]byte(text), &l); err != nil {
			u.Fail(fmt.Errorf("lineage: %w", err))
		}
	}
	return l
}
