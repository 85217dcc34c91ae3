package znode

import (
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

// TestEvaluate_FailedApacheTxnChangesNothing: a request that the Apache leader has refused changes nothing, and its
// client gets the same error.
func TestEvaluate_FailedApacheTxnChangesNothing(t *testing.T) {
	codes := []wire.ErrorCode{wire.OK, wire.NoNode}
	for _, c := range []struct {
		body []byte
		err  wire.ErrorCode
	}{
		{schema.FailedWrite{Codes: codes[1:]}.Bytes(), wire.NoNode},
		{schema.FailedWrite{Codes: codes, Multi: true}.Bytes(), wire.OK},
		{nil, wire.MarshallingError},
	} {
		txn, out := Evaluate(New(), &schema.Record{Zxid: 1, ClusterVersion: schema.MaxClusterVersion, Op: wire.OpError, Session: 7, Body: c.body})
		if len(txn.Changes) > 0 || out.Err != c.err || out.Panic != nil {
			t.Errorf("%x: got %+v, %+v, want no change and %v", c.body, txn, out, c.err)
		}
		if m, ok := out.Body.(*wire.MultiReply); ok != (c.err == wire.OK) || ok && (len(m.Results) != 2 || m.Results[1].Err != wire.NoNode) {
			t.Errorf("%x: body = %+v, want per-operation results only for a failed multi", c.body, out.Body)
		}
	}
}

// TestEvaluate_ApacheTxnACLIsStoredUnchanged: an ACL that the Apache leader has accepted is stored unchanged, also if
// its scheme is unknown here.
func TestEvaluate_ApacheTxnACLIsStoredUnchanged(t *testing.T) {
	acl := []wire.ACL{{Perms: wire.PermRead, ID: wire.ID{Scheme: "ticket", ID: "7"}}}
	for flags, want := range map[schema.RecordFlags]wire.ErrorCode{schema.FlagSkipACL: wire.InvalidACL,
		schema.FlagSkipACL | schema.FlagFromZooKeeper: wire.OK} {
		q := &wire.Create{Kind: wire.OpCreate, Path: "/a", ACL: acl}
		if _, out := Evaluate(New(), &schema.Record{Zxid: 1, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Request: q, Flags: flags}); out.Err != want {
			t.Errorf("flags %v: got %v, want %v", flags, out.Err, want)
		}
	}
}
