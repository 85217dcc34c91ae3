package restore

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// onHosts returns a membership of the servers 1, 2 and so on.
func onHosts(hosts string) (l membership.Membership) {
	for i, host := range strings.Fields(hosts) {
		l.Servers = append(l.Servers, membership.Server{ID: wire.ServerID(i + 1), Host: host, QuorumPort: 2888, Role: membership.Participant})
	}
	return l
}

func ruleOf(hosts string) string { return onHosts(hosts).QuorumConfig().QuorumRuleText() }

func diskOf(hosts string, r *peermsg.Recovery) Disk {
	d := Disk{ServerID: 1, ClusterID: "y", LastZxid: 9, LogIntact: true, Members: onHosts(hosts), Recovery: r}
	if hosts != "" {
		d.Rules = []string{ruleOf(hosts)}
	}
	return d
}

func TestDecide_RecoversOnlyOnceFromAStartScript(t *testing.T) {
	waiting := diskOf("x y z", &peermsg.Recovery{Rule: ruleOf("a b c"), Pending: true})
	served := diskOf("a b c", &peermsg.Recovery{})
	joined := Disk{LastZxid: 9, Rules: served.Rules, Recovery: served.Recovery}
	for name, c := range map[string]struct {
		disk          Disk
		file          string
		isCopy, again bool
		want          Action
	}{
		"empty":                       {file: "a b c", want: JoinEmpty},
		"first time":                  {disk: diskOf("a b c", nil), file: "a b c", want: Recover},
		"repeated":                    {disk: waiting, file: "a b c", again: true, want: AlreadyPending},
		"corrected voters":            {disk: waiting, file: "x y", want: Recover},
		"corrected flag":              {disk: waiting, file: "a b c", isCopy: true, want: Recover},
		"restart":                     {disk: served, file: "a b c", want: AlreadyComplete},
		"restart of a copy":           {disk: diskOf("a b c", &peermsg.Recovery{Copy: true}), file: "a b c", isCopy: true, want: AlreadyComplete},
		"restart after the snapshot":  {disk: joined, file: "a b c", want: AlreadyComplete},
		"growth":                      {disk: served, file: "a b c d e", want: AlreadyComplete},
		"growth from standalone":      {disk: diskOf("", served.Recovery), file: "a b c", want: AlreadyComplete},
		"the only member, standalone": {disk: diskOf("a", served.Recovery), want: AlreadyComplete},
		"second move":                 {disk: served, file: "a y z", want: AlreadyComplete},
		"only its own line is left":   {disk: served, file: "a", want: AlreadyComplete},
		"the lines are missing":       {disk: served, want: AlreadyComplete},
		"asked for again":             {disk: served, file: "a b c", again: true, want: Recover},
		"copy":                        {disk: served, file: "a b c", isCopy: true, want: Recover},
	} {
		if got := (Request{Self: 1, File: onHosts(c.file), Copy: c.isCopy, Again: c.again}).Decide(c.disk); got != c.want {
			t.Errorf("%s: action %d, want %d", name, got, c.want)
		}
	}
}

func TestRecord_NamesTheOriginThatTheOtherDisksHave(t *testing.T) {
	x := []string{"x"}
	for name, c := range map[string]struct {
		last    *peermsg.Recovery
		origins string
		zxid    wire.Zxid
	}{
		"first recovery":          {origins: "y", zxid: 9},
		"second recovery":         {last: &peermsg.Recovery{Origins: x, Zxid: 5}, origins: "x y", zxid: 9},
		"recovery of a copy":      {last: &peermsg.Recovery{Origins: x, Zxid: 5, Copy: true}, origins: "y", zxid: 9},
		"elected, but unwritten":  {last: &peermsg.Recovery{Origins: x, Zxid: 9}, origins: "x", zxid: 9},
		"standalone by mistake":   {last: &peermsg.Recovery{Origins: x, Zxid: 5, Pending: true, Copy: true}, origins: "x", zxid: 5},
		"crash before a snapshot": {last: &peermsg.Recovery{Origins: x, Zxid: 12, Pending: true}, origins: "x", zxid: 9},
	} {
		r := Request{File: onHosts("a b")}.Record(diskOf("a b c", c.last))
		if strings.Join(r.Origins, " ") != c.origins || r.Zxid != c.zxid || r.Rule != ruleOf("a b") || r.Copy {
			t.Errorf("%s: %+v, want the origins %s, zxid %v, two voters and no copy", name, r, c.origins, c.zxid)
		}
	}
	if r := (Request{}).Record(Disk{ServerID: 1}); r.FormerID != wire.Nobody || !reflect.DeepEqual(r.FormerRules, []string{ruleOf("a")}) {
		t.Errorf("an incomplete standalone log: %+v, want no former id, and one former voter", r)
	}
}

func TestAdopt_CountsOnlyTheServersOwnDisk(t *testing.T) {
	leaders := &peermsg.Recovery{Origins: []string{"x"}, FormerID: 1, Pending: true}
	for own, want := range map[*peermsg.Recovery]wire.ServerID{
		nil: wire.Nobody, {Origins: []string{"x"}, FormerID: 2}: 2, {Origins: []string{"w"}, FormerID: 2}: wire.Nobody,
	} {
		if r := Adopt(own, leaders); r.FormerID != want || r.Pending {
			t.Errorf("with %+v: %+v, want the former id %d", own, r, want)
		}
	}
}

func TestOriginalsInFile_NamesTheOtherFormerMembers(t *testing.T) {
	for _, c := range []struct {
		before, file string
		want         int
	}{{"a b c", "x y z", 0}, {"a b c", "x y c", 1}, {"a b c", "a b c", 2}, {"0.0.0.0 b c", "0.0.0.0 b c", 2}} {
		if got := (Request{Self: 1, File: onHosts(c.file)}).OriginalsInFile(diskOf(c.before, nil)); len(got) != c.want {
			t.Errorf("from %s to %s: %v, want %d lines", c.before, c.file, got, c.want)
		}
	}
}

func TestEpochAfterRecovery_OutrunsTheLostServersWhateverTheClock(t *testing.T) {
	for age, least := range map[time.Duration]wire.Epoch{-time.Hour: 1000, 24 * time.Hour: 86400, 1 << 62: 1 << 20} {
		if got := EpochAfterRecovery(7, age); got < least || got > 1<<23 {
			t.Errorf("age %v: epoch %d, want %d to 2^23", age, got, least)
		}
	}
}

func TestCheckFile_RefusesOtherVotersUntilTheElection(t *testing.T) {
	r := &peermsg.Recovery{Rule: ruleOf("a b c"), Pending: true}
	if err := CheckFile(r, onHosts("a b")); !strings.Contains(fmt.Sprint(err), "voters 1 2 3") {
		t.Errorf("error %v, want one that names the voters", err)
	}
	if moved, elected := CheckFile(r, onHosts("x y z")), CheckFile(r.WithPending(false), onHosts("a b")); moved != nil || elected != nil {
		t.Errorf("errors %v and %v, want none", moved, elected)
	}
}

func TestCheckRecovered_LinksOnlyDataOfOneRecovery(t *testing.T) {
	type hello = peermsg.Hello
	live := func(cluster string, last wire.Zxid) hello {
		return hello{ClusterID: cluster, StoredData: peermsg.DataSummary{LastZxid: last}, SplitBrainInfo: &peermsg.SplitBrainInfo{LastZxid: last}}
	}
	recovered := func(cluster, origins string, last wire.Zxid, hosts string) hello {
		h := live(cluster, last)
		h.SplitBrainInfo.Recovery = &peermsg.Recovery{Origins: strings.Fields(origins), Zxid: last, Rule: ruleOf(hosts), Pending: cluster == node.ImportedClusterID}
		return h
	}
	disk := func(origins string, last wire.Zxid) hello {
		return recovered(node.ImportedClusterID, origins, last, "a b c")
	}
	asCopy := func(h hello) hello { h.Recovery().Copy = true; return h }
	joining := func(h hello) hello { h.StoredData.LastZxid = 0; h.Leaderless = true; return h }
	restored := func(h hello) hello { h.Restore.ID = "backup"; return h }
	winner := recovered("y", "x", 5, "a b c")
	for name, c := range map[string]struct {
		a, b hello
		want string // a part of the error
	}{
		"no recovery":               {a: live("x", 1), b: live("w", 2)},
		"empty":                     {a: disk("x", 5)},
		"two disks":                 {a: disk("x", 5), b: disk("x", 7)},
		"a disk left out earlier":   {a: disk("x", 5), b: disk("x y", 7), want: "has separated"},
		"late disk":                 {a: disk("x", 5), b: winner},
		"snapshot":                  {a: recovered("", "x", 5, "a b c"), b: winner},
		"member of 0.9.0":           {a: live("y", 9), b: winner},
		"joiner of 0.9.0":           {a: joining(live("", 5)), b: winner},
		"joiner meets 0.9.0":        {a: joining(recovered("", "x", 5, "a b c")), b: live("y", 9)},
		"joiner meets the former":   {a: joining(recovered("", "x", 5, "a b c")), b: live("x", 9), want: "left out"},
		"incomplete, other cluster": {a: joining(live("w", 9)), b: winner, want: "left out"},
		"standalone by mistake":     {a: disk("x", 5), b: recovered(node.ImportedClusterID, "x", 5, ""), want: "a standalone server"},
		"former snapshot":           {a: joining(live("", 4)), b: winner, want: "left out"},
		"former standalone":         {a: live("", 9), b: recovered("", "x", 5, ""), want: "left out"},
		"restored since":            {a: restored(live("z", 9)), b: winner, want: "To use the backup instead"},
		"restored before":           {a: restored(live("x", 9)), b: winner, want: "left out"},
		"not recovered":             {a: disk("x", 5), b: live("x", 4), want: "run 'troupe ensemble recover' on it"},
		"restored":                  {a: disk("x", 5), b: hello{ClusterID: node.ImportedClusterID}, want: "not recovered"},
		"copy meets the original":   {a: asCopy(disk("x", 5)), b: live("x", 4), want: "recovered copy"},
		"other ensemble":            {a: disk("x", 5), b: disk("w", 5), want: "different ensembles"},
		"other voters":              {a: disk("x", 5), b: recovered(node.ImportedClusterID, "x", 5, "a b"), want: "voters 1 2"},
		"one copy":                  {a: disk("x", 5), b: asCopy(disk("x", 5)), want: "--copy"},
		"not recovered again":       {a: disk("x y", 9), b: winner, want: "--again"},
		"interrupted election":      {a: disk("x", 5), b: joining(recovered("", "x", 5, "a b")), want: "--again"},
		"late, and newer":           {a: disk("x", 6), b: winner, want: "without that disk"},
		"late, for other voters":    {a: disk("x", 5), b: recovered("y", "x", 5, "a b"), want: "another recovery"},
		"late copy":                 {a: asCopy(disk("x", 5)), b: winner, want: "another recovery"},
		"elected by other voters":   {a: recovered("", "x", 5, ""), b: winner, want: "different recoveries"},
		"elected another disk":      {a: recovered("", "x", 4, "a b c"), b: winner, want: "different recoveries"},
		"elected another ensemble":  {a: recovered("", "w", 5, "a b c"), b: winner, want: "different recoveries"},
		"elected as a copy":         {a: asCopy(recovered("", "x", 5, "a b c")), b: winner, want: "different recoveries"},
	} {
		for _, c.a.Server = range []wire.ServerID{1, 3} {
			c.b.Server = 2
			err := CheckRecovered(c.a, c.b)
			text := fmt.Sprint(err)
			if (err == nil) != (c.want == "") || !strings.Contains(text, c.want) || text != fmt.Sprint(CheckRecovered(c.b, c.a)) {
				t.Errorf("%s: error %v, want %q on both servers", name, err, c.want)
			}
		}
	}
}
