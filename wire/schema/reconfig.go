package schema

import "troupe/wire"

// A reconfiguration is logged as two records. The first has the old and the new membership (joint consensus), and no
// record follows it until it is committed. The second carries the reply to the client.

// MembershipChange is the body of an OpChangeServers record, which replaces one membership by another. Both are in the
// format of /zookeeper/config, without the version.
type MembershipChange struct{ OldMembership, NewMembership string }

// ReconfigResult is the body of an OpReconfigured record, which answers a Reconfig. If Err is OK, the client gets the
// committed membership.
type ReconfigResult struct{ Err wire.ErrorCode }

// Encode returns the record's body.
func (c MembershipChange) Encode() []byte {
	var e wire.Encoder
	e.String(c.OldMembership)
	e.String(c.NewMembership)
	return e.Bytes()
}

// DecodeMembershipChange reads the body of an OpChangeServers record.
func DecodeMembershipChange(body []byte) (c MembershipChange, err error) {
	d := wire.NewDecoder(body)
	c.OldMembership, c.NewMembership = d.String(), d.String()
	return c, d.Err()
}

// Encode returns the record's body.
func (r ReconfigResult) Encode() []byte {
	var e wire.Encoder
	e.Int32(int32(r.Err))
	return e.Bytes()
}

// DecodeReconfigResult reads the body of an OpReconfigured record.
func DecodeReconfigResult(body []byte) (r ReconfigResult, err error) {
	d := wire.NewDecoder(body)
	r.Err = wire.ErrorCode(d.Int32())
	return r, d.Err()
}
