package origin

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestCompare_TakesOnlyAProofForContainment(t *testing.T) {
	z := wire.MakeZxid
	alone := func(last wire.Zxid, runs peermsg.StandaloneRuns) Log {
		return Log{LastZxid: last, Runs: runs}.AsStandalone()
	}
	run := peermsg.StandaloneRuns{}.Begin(0, 7)
	upgraded := peermsg.StandaloneRuns{}.Begin(6, 7)
	hashed := func(l Log, first, last, atOthersEnd uint64) Log {
		l.Records = Records{Fingerprint: peermsg.LogFingerprint{Zxid: l.LastZxid, FirstRecordHash: first, LastRecordHash: last}, HashAtOthersEnd: atOthersEnd}
		return l
	}
	comparing := func(from wire.Zxid) Log {
		l := alone(9, nil)
		l.Records.FirstImportedZxid = from
		return l
	}
	imported := func(id uint64, last wire.Zxid) Log {
		return Log{History: peermsg.EpochHistory{{Number: id}, {First: 2, Number: id}}, LastZxid: last}.AsStandalone()
	}
	first := peermsg.EpochHistory{}.AppendAfter(9, peermsg.LeaderTenure{First: 1, Number: 1})
	second := first.AppendAfter(z(1, 5), peermsg.LeaderTenure{First: 2, Number: 2})
	forked := first.AppendAfter(z(1, 5), peermsg.LeaderTenure{First: 2, Number: 3})
	elsewhere := peermsg.EpochHistory{}.AppendAfter(9, peermsg.LeaderTenure{First: 1, Number: 4})
	member := func(h peermsg.EpochHistory, committed, last wire.Zxid) Log {
		return Log{History: h, CommittedZxid: committed, LastZxid: last}
	}
	for name, c := range map[string]struct {
		a, b Log
		want Relation
	}{
		"an empty log":                       {alone(9, run), Log{}, Contains},
		"an identical clone":                 {alone(9, run), alone(9, run), Same},
		"an older clone":                     {alone(9, run.Begin(7, 8)), alone(5, run), Contains},
		"one that has only started":          {alone(9, run), alone(5, run.Begin(5, 8)), Contains},
		"one that has written":               {alone(9, run), alone(6, run.Begin(5, 8)), Fork},
		"unrelated data":                     {alone(9, run), alone(5, peermsg.StandaloneRuns{}.Begin(0, 8)), Fork},
		"an earlier release wrote only one":  {alone(9, run), alone(5, upgraded), Fork},
		"an earlier release wrote both":      {alone(9, upgraded), alone(5, upgraded.Begin(5, 8)), Incomparable},
		"only one has runs":                  {alone(9, nil), alone(5, run), Incomparable},
		"the same last record":               {hashed(alone(5, nil), 0, 2, 0), hashed(alone(5, nil), 0, 2, 0), Same},
		"another last record":                {hashed(alone(5, run), 0, 2, 0), hashed(alone(5, run), 0, 3, 0), Fork},
		"another first record":               {hashed(alone(9, nil), 1, 0, 0), hashed(alone(5, nil), 2, 0, 0), Fork},
		"the longer log has the record":      {hashed(alone(9, nil), 1, 4, 2), hashed(alone(5, nil), 1, 2, 0), Contains},
		"it has trimmed the record":          {hashed(alone(9, nil), 0, 4, 0), hashed(alone(5, nil), 1, 2, 0), Incomparable},
		"its server compares the record":     {comparing(5), hashed(alone(5, nil), 1, 2, 0), Contains},
		"its server has trimmed the record":  {comparing(6), hashed(alone(5, nil), 1, 2, 0), Incomparable},
		"it has no hash to compare with":     {comparing(5), hashed(alone(5, nil), 0, 0, 0), Incomparable},
		"a clone from before any write":      {imported(7, z(2, 3)), imported(7, z(2, 0)), Contains},
		"clones of one import":               {imported(7, z(2, 3)), imported(7, z(2, 1)), Incomparable},
		"two imports":                        {imported(7, z(2, 3)), imported(8, z(2, 0)), Fork},
		"an import and plain data":           {imported(7, z(2, 3)), alone(5, nil), Fork},
		"a member that lags":                 {member(second, z(2, 1), z(2, 1)), member(first, z(1, 3), z(1, 3)), Contains},
		"an uncommitted tail":                {member(second, z(2, 1), z(2, 1)), member(first, z(1, 5), z(1, 9)), Contains},
		"a committed tail":                   {member(second, z(2, 1), z(2, 1)), member(first, z(1, 6), z(1, 9)), Fork},
		"a tenure without a record":          {member(first, z(1, 9), z(1, 9)), member(second, z(1, 5), z(1, 5)), Contains},
		"an epoch that was used twice":       {member(second, z(2, 5), z(2, 5)), member(forked, z(2, 1), z(2, 1)), Fork},
		"one leader has synchronized both":   {member(second, z(2, 1), z(2, 1)), member(first, 9, 9), Contains},
		"another leader has synchronized it": {member(second, z(2, 1), z(2, 1)), member(elsewhere, 9, 9), Incomparable},
		"its leader may not have kept it":    {member(second, z(2, 1), z(2, 1)), member(first[1:], 9, 9), Incomparable},
		"it has not verified a clone":        {member(second, z(2, 1), z(2, 1)), member(first, 9, 9).AsStandalone(), Incomparable},
		"the history is too short":           {member(second[2:], z(2, 1), z(2, 1)), member(first, z(1, 3), z(1, 3)), Incomparable},
	} {
		if needsChoice := c.want == Fork || c.want == Incomparable; c.want.MayLoseWrites() != needsChoice {
			t.Errorf("%s: MayLoseWrites = %t, want %t", name, !needsChoice, needsChoice)
		}
		reverse := c.want
		if reverse == Contains {
			reverse = ContainedIn
		}
		if got, back := Compare(c.a, c.b), Compare(c.b, c.a); got != c.want || back != reverse {
			t.Errorf("%s: Compare = %d, and %d in reverse; want %d and %d", name, got, back, c.want, reverse)
		}
	}
}

func TestJudge_FilesOfAStandaloneZooKeeperWaitAsStandaloneData(t *testing.T) {
	imported := func(last wire.Zxid, history peermsg.EpochHistory) Server {
		return Server{Origin: Of(peermsg.LogPosition{LastZxid: last}, Stored{History: history}), Answers: true}
	}
	files := imported(5, nil)
	member := imported(wire.MakeZxid(1, 5), nil)
	clone := func(last wire.Zxid, cluster string) Server {
		history := peermsg.EpochHistory{}.AppendAfter(6, peermsg.LeaderTenure{First: 1, Number: 1})
		return Server{Origin: Of(peermsg.LogPosition{LastZxid: last, LogIntact: true}, Stored{ClusterID: cluster, History: history}), Answers: true}
	}
	backup := imported(5, peermsg.EpochHistory{{Number: 1}})
	for name, c := range map[string]struct {
		servers servers
		waited  int
		want    Cause
	}{
		"a voter is silent":                  {servers{1: files, 2: files}, 0, SilentVoters},
		"it has been waited for":             {servers{1: files, 2: files}, 1, NoWait},
		"it has shown later data":            {servers{1: files, 2: files, 3: stopped(imported(6, nil))}, 1, SilentWithData},
		"its link was refused":               {servers{1: files, 2: files, 3: {HasUnseenData: true}}, 1, SilentWithData},
		"clones lack a part of the original": {servers{1: clone(5, ""), 2: clone(5, "")}, 0, SilentVoters},
		"they have all of it":                {servers{1: clone(6, ""), 2: clone(5, "")}, 0, NoWait},
		"members lag":                        {servers{1: clone(5, "e"), 2: clone(5, "e")}, 0, NoWait},
		"the files of an ensemble":           {servers{1: member, 2: member}, 0, NoWait},
		"a backup of a single server":        {servers{1: backup, 2: backup}, 0, NoWait},
	} {
		v := View{Self: 1, Servers: c.servers, Waited: c.waited}
		v.Config.Voters = ids{1, 2, 3}
		if got := v.Judge(1).Wait.Cause; got != c.want {
			t.Errorf("%s: the cause is %d, want %d", name, got, c.want)
		}
	}
}
