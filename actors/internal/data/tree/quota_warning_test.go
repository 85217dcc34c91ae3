package tree

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/data/tree/znode"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestQuotaWarning_NamesEachExceededQuotaOnceAMinute(t *testing.T) {
	var log logtest.Buffer
	now, nodes := time.Now(), znode.New()
	tree := New(Options{Tree: nodes})
	tree.SetAudit(nil)
	tree.OnQuotaChange((&quotaWarner{tree: nodes, log: zerolog.New(&log), now: func() time.Time { return now }}).check)
	create := func(path, data string) {
		t.Helper()
		r := sessions.NewInternalRecord(1, 1, &wire.Create{Kind: wire.OpCreate, Path: path, Data: []byte(data), ACL: wire.OpenACL})
		r.Zxid, r.ClusterVersion, r.Flags = nodes.AppliedZxid()+1, schema.MaxClusterVersion, schema.FlagLocalSession
		if out := tree.Apply(&r); out.Err != wire.OK {
			t.Fatalf("create %s: %v", path, out.Err)
		}
	}
	createWithQuota := func(path, limits string) {
		create(path, "")
		create("/zookeeper/quota"+path, "")
		create("/zookeeper/quota"+path+"/zookeeper_limits", limits)
		create("/zookeeper/quota"+path+"/zookeeper_stats", "count=0,bytes=0")
	}
	seen := 0
	expect := func(when string, want ...string) {
		t.Helper()
		var got []string
		for _, e := range log.Entries(t)[seen:] {
			got = append(got, fmt.Sprintf("%v %v hard=%v %v>%v", e["path"], e["limit"], e["hard"], e["used"], e["max"]))
			seen++
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: logged %q, want %q", when, got, want)
		}
	}
	createWithQuota("/soft", "count=2,bytes=-1")
	createWithQuota("/hard", "count=-1,bytes=-1=;byteHardLimit=3;countHardLimit=-1")
	create("/soft/a", "")
	create("/hard/a", "123")
	expect("at the limits")
	create("/soft/b", "")
	create("/soft/c", "")
	create("/hard/b", "4")
	expect("over the limits", "/soft count hard=false 3>2", "/hard bytes hard=true 4>3")
	now = now.Add(quotaWarningPeriod + 1)
	create("/soft/d", "")
	expect("a minute later", "/soft count hard=false 5>2")

	for i := range 2 * maxWarnings {
		createWithQuota(fmt.Sprint("/many", i), "count=0,bytes=-1")
	}
	if got := len(log.Entries(t)) - seen; got != maxWarnings-1 {
		t.Errorf("%d more lines in that minute, want %d", got, maxWarnings-1)
	}
}
