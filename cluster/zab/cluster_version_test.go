package zab

import (
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Data that a release held at a lower cluster version get the latest one with their next record.
func TestLeader_ProposesTheLatestClusterVersionWhateverItsLogHas(t *testing.T) {
	p := history(5, 2)
	for i := range p.UnappliedBatches[0].Records {
		p.UnappliedBatches[0].Records[i].ClusterVersion = schema.ClusterVersionFirst
	}
	r := lead(t, 3, p).follow(2, p).step(submit(1)).step(Flush{})
	wantEqual(t, "cluster version", firstEffect[Append](r.out).Batch.Records[0].ClusterVersion, schema.MaxClusterVersion)
}

func TestFollower_RefusesRecordOfLaterVersion(t *testing.T) {
	f, step := newTestFollower(history(5, 5), true)
	b := &Batch{Records: []schema.Record{{Zxid: wire.MakeZxid(1, 6), ClusterVersion: schema.MaxClusterVersion + 1, Op: wire.OpCloseSession}}}
	b.Entries = []schema.Entry{{Zxid: wire.MakeZxid(1, 6), Data: schema.NewPacker().PackRecord(nil, &b.Records[0])}}
	out := step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Entries: b.Entries}))
	if o := firstEffect[RoleEnded](out); o == nil || firstEffect[Append](out) != nil || !strings.Contains(o.Reason, "upgrade that server") || !f.ended {
		t.Errorf("effects = %v, want the role to end with \"upgrade that server\", and nothing appended", out)
	}
}
