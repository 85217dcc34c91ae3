package znode

import (
	"fmt"
	"strconv"
	"strings"

	"troupe/wire"
	"troupe/wire/schema"
)

// Membership returns the configuration that the last reconfig committed, without its version line, and that version. It
// is "" if there was no reconfig.
func (t *Tree) Membership() (membership string, version wire.Zxid) {
	z, _ := t.Lookup(ConfigPath)
	if !isMembership(z) {
		return "", 0
	}
	membership, _, _ = strings.Cut(string(z.Data), "version=")
	return membership, z.Mzxid
}

// SetMembership sets the membership of a tree that is being restored. version must be above all zxids in the tree and
// below those that follow. at is its time in Unix milliseconds.
func (t *Tree) SetMembership(membership string, version wire.Zxid, at int64) {
	z, _ := t.Lookup(ConfigPath)
	next := *z
	next.Data, next.Version, next.Mzxid, next.Mtime = membershipData(membership, version), reconfiguredVersion, version, at
	t.replace(t.find(ConfigPath), ConfigPath, &next)
	t.dirty.reset()
}

// membershipData formats a membership and its version as the data of /zookeeper/config.
func membershipData(list string, version wire.Zxid) []byte {
	return fmt.Appendf(nil, "%sversion=%x", list, uint64(version))
}

// MembershipVersion parses the version from the data of ConfigPath; 0 if there is none.
func MembershipVersion(data string) wire.Zxid {
	_, digits, _ := strings.Cut(data, "version=")
	v, err := strconv.ParseUint(digits, 16, 64)
	if err != nil {
		return 0
	}
	return wire.Zxid(v)
}

// isMembership reports whether the ConfigPath node holds a committed reconfig, rather than data that a client has
// written.
func isMembership(z *schema.Znode) bool { return z.Mzxid != 0 && z.Version == reconfiguredVersion }

// reconfiguredVersion is the znode version of ConfigPath while it holds a committed reconfig. No client write produces this
// version.
const reconfiguredVersion = -1

// changeServers commits a new membership, which the leader has validated. As in ZooKeeper, the znode's version stays
// -1, and the configuration's version is the record's zxid.
func changeServers(v View, r *schema.Record) (Txn, Outcome) {
	lists, err := schema.DecodeMembershipChange(r.Body)
	if err != nil {
		return Txn{}, Outcome{Err: wire.MarshallingError}
	}
	z, _ := v.Lookup(ConfigPath)
	next := *z
	next.Data = membershipData(lists.NewMembership, r.Zxid)
	next.Version, next.Mzxid, next.Mtime = reconfiguredVersion, r.Zxid, r.Time
	return Txn{Changes: []Change{{Kind: ChangeSetData, Path: ConfigPath, Node: &next}}}, Outcome{}
}

// reconfigReply returns the reply to the client that requested a reconfig.
func reconfigReply(v View, r *schema.Record) Outcome {
	answer, err := schema.DecodeReconfigResult(r.Body)
	switch {
	case err != nil:
		return Outcome{Err: wire.MarshallingError}
	case answer.Err != wire.OK:
		return Outcome{Err: answer.Err}
	}
	z, children := v.Lookup(ConfigPath)
	return Outcome{Body: &wire.DataReply{Data: z.Data, Stat: z.Stat(children)}}
}
