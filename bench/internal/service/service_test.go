//go:build integration

package service

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/application"
	"troupe/wire"
)

// player feeds a script to a tracker. A step is "SESSION VERB [PATH]", "wait SECONDS", "baseline" or "accept". A session is
// opened by its first step. In a path, # stands for the leading zeros of a sequence number.
type player struct {
	*Tracker
	clock  time.Duration
	opened map[wire.SessionID]bool
}

func expand(path string) string { return strings.ReplaceAll(path, "#", "000000000") }

func play(t *testing.T, script string) *player {
	p := &player{opened: make(map[wire.SessionID]bool)}
	p.Tracker = NewTracker(func() time.Duration { return p.clock })
	p.play(t, script)
	return p
}

func (p *player) play(t *testing.T, script string) {
	for step := range strings.SplitSeq(expand(script), ";") {
		p.clock += time.Millisecond
		switch words := append(strings.Fields(step), ""); words[0] {
		case "baseline":
			p.TakeBaseline()
		case "accept":
			p.NewRecovery(0).Poll()
		case "wait":
			seconds, err := strconv.Atoi(words[1])
			require.NoError(t, err)
			p.clock += time.Duration(seconds) * time.Second
		default:
			p.act(t, wire.SessionID(words[0][0]), words[1], words[2])
		}
	}
}

func (p *player) act(t *testing.T, id wire.SessionID, verb, path string) {
	if !p.opened[id] {
		p.opened[id] = true
		p.OnSession(id, application.Opened)
	}
	create := &wire.Create{Kind: wire.OpCreate, Path: path, Mode: wire.ModeEphemeral}
	exchanges := map[string]application.Exchange{
		"creates":    {Request: create},
		"loses":      {Request: create, IsLost: true},
		"collides":   {Request: create, Header: wire.ReplyHeader{Err: wire.NodeExists}},
		"commits":    {Request: &wire.Multi{Ops: []wire.Request{create}}, Reply: &wire.MultiReply{Results: []wire.Result{{Op: wire.OpCreate}}}},
		"persists":   {Request: &wire.Create{Kind: wire.OpCreate, Path: path}},
		"deletes":    {Request: &wire.Delete{Path: path}},
		"reads":      {Request: &wire.GetData{Path: path}},
		"watches":    {Request: &wire.GetData{Path: path, Watch: true}},
		"awaits":     {Request: &wire.Exists{Path: path, Watch: true}, Header: wire.ReplyHeader{Err: wire.NoNode}},
		"lists":      {Request: &wire.GetChildren{Path: path, Watch: true}},
		"subscribes": {Request: &wire.AddWatch{Path: path, Mode: wire.WatchPersistentRecursive}},
		"restores":   {Request: &wire.SetWatches{Kind: wire.OpSetWatches, Data: []string{path}}},
		"removes":    {Request: &wire.Watches{Kind: wire.OpRemoveWatches, Path: path, Type: wire.WatcherAny}},
	}
	reconnect := []application.SessionChange{application.Resumed, application.Disconnected} // in the harder order
	changes := map[string][]application.SessionChange{"expires": {application.Expired}, "closes": {application.Closed},
		"disconnects": {application.Disconnected}, "resumes": {application.Resumed}, "reconnects": reconnect, "loses": reconnect}
	switch x, isExchange := exchanges[verb]; {
	case isExchange:
		x.Session = id
		x.Header.Zxid = wire.Zxid(p.clock)
		p.OnExchange(x)
	case verb == "sees-data":
		p.OnWatchEvent(id, &wire.WatchEvent{Type: wire.EventNodeDataChanged, Path: path})
	case verb == "sees-children":
		p.OnWatchEvent(id, &wire.WatchEvent{Type: wire.EventNodeChildrenChanged, Path: path})
	case verb == "owns-only":
		p.Reconcile(map[string]wire.SessionID{path: id}, p.clock)
	case changes[verb] == nil && verb != "opens":
		t.Fatalf("unknown verb %q", verb)
	}
	for _, change := range changes[verb] {
		p.OnSession(id, change)
	}
}

// These are in the middle of a script.
const (
	steady    = "; wait 11; baseline; "
	expiry    = steady + "a expires; "
	briefLock = "; wait 11; a creates /l/#1; a deletes /l/#1; a creates /l/#2; a deletes /l/#2; baseline; "
)

func expectFindings(t *testing.T, cases map[string][2]string) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, f := range play(t, c[0]+"; wait 5").compare() {
				got = append(got, strings.TrimSpace(fmt.Sprint(f.Kind, " ", f.Path)))
				if !strings.Contains(f.Text, f.Path) || strings.Contains(f.Text, "%!") {
					t.Errorf("%q does not name %s", f.Text, f.Path)
				}
			}
			if strings.Join(got, ", ") != expand(c[1]) {
				t.Errorf("found %q, want %q", got, c[1])
			}
		})
	}
}

func TestCompare_Registrations(t *testing.T) {
	expectFindings(t, map[string][2]string{
		"forgotten":               {"a creates /s/w" + expiry + "b opens", "registration /s/w"},
		"forgotten multi":         {"a commits /s/w" + expiry + "b opens", "registration /s/w"},
		"renewed":                 {"a creates /s/w" + expiry + "b creates /s/w", ""},
		"renewed without a reply": {"a creates /s/w" + expiry + "b owns-only /s/w", ""},
		"of the old session":      {"a creates /s/w" + steady + "a disconnects; b collides /s/w", "registration /s/w"},
		"only cleaned up":         {"a creates /s/w" + steady + "a disconnects; b deletes /s/w", "registration /s/w"},
		"one of two":              {"a creates /s/w1-#1; a creates /s/w2-#2" + expiry + "b creates /s/w2-#3", "registration /s/w1-#1"},
		"random name":             {"a creates /s/qwrt" + expiry + "b creates /s/zxpl", ""},
		"random parent":           {"a creates /s/qwrt/up" + expiry + "b creates /s/zxpl/up", "doubt /s/qwrt/up"},
		"one lookalike for two":   {"a creates /s/qw/up; a creates /s/rt/up" + expiry + "b creates /s/zx/up", "doubt /s/qw/up, registration /s/rt/up"},
		"unrelated":               {"a creates /members/a" + expiry + "b creates /queue/replies/waiting", "registration /members/a"},
		"unrelated, same name":    {"a creates /members/a" + expiry + "b creates /queue/a", "registration /members/a"},
		"unrelated, deeper":       {"a creates /app/members/a" + expiry + "b creates /app/queue/a/reply", "registration /app/members/a"},
		"unrelated, same length":  {"a creates /app/x/a" + expiry + "b creates /app/y/b", "registration /app/x/a"},
		"unrelated, at the root":  {"a creates /leader" + expiry + "b creates /locked", "registration /leader"},
		"renewed, and unrelated":  {"a creates /members/a" + expiry + "b creates /members/a; b creates /queue/a", ""},
		"leadership moves":        {"a creates /leader; b creates /standby/y" + expiry + "b deletes /standby/y; b creates /leader; c creates /standby/x", ""},
		"another role":            {"a creates /standby/x" + expiry + "b creates /leader", "registration /standby/x"},
		"brief lock":              {"a opens; wait 11; a creates /lock; baseline; a expires; b opens", ""},
		"long queue":              {"b creates /l/#1; a creates /l/#2; wait 11; b deletes /l/#1; baseline; a expires; c opens", ""},
		"lock is no replacement":  {"a creates /l/w" + briefLock + "a expires; b creates /l/#3", "registration /l/w"},
		"long lock":               {"a creates /lock" + steady + "a deletes /lock", "doubt /lock"},
		"long lock, expired":      {"a creates /lock" + steady + "a deletes /lock; accept; a creates /lock; a expires; b opens", "registration /lock"},
		"recreated, then lost":    {"a creates /s/w" + steady + "a deletes /s/w; a creates /s/w; a expires; b opens", "registration /s/w"},
		"finished worker":         {"a creates /s/w; a watches /c" + steady + "a closes; wait 11; b opens", "doubt /s/w, doubt /c"},
		"replaced client":         {"a creates /s/w; a watches /c" + steady + "a closes; b opens", "registration /s/w, watch /c"},
		"taken for expired":       {"a creates /s" + expiry + "a resumes; a creates /s", ""},
		"recreated at the start":  {"a creates /s/1; a creates /s/2; a deletes /s/2" + expiry + "b opens", "registration /s/1"},
		"beside brief siblings":   {"a creates /s/1; wait 11; a creates /s/2; a deletes /s/2; baseline; a expires; b opens", "registration /s/1"},
		"no reply at the start":   {"a loses /s/#1; b creates /s/#2" + expiry + "c opens", "registration /s/#1"},
		"late traffic":            {"a opens" + expiry + "a creates /s; a owns-only /s; a sees-data /s; b sees-data /s", ""},
		"idle session":            {"a opens" + steady + "a expires", "doubt"},
	})
}

func TestCompare_AClaimOfAnotherTaskIsADoubt(t *testing.T) {
	const claims = "a creates /t/orders/owner"
	expectFindings(t, map[string][2]string{
		"next task":        {claims + expiry + "b creates /t/payments/owner", "doubt /t/orders/owner"},
		"nested task":      {"a creates /t/eu/orders/owner" + expiry + "b creates /t/asia/mail/owner", "doubt /t/eu/orders/owner"},
		"lock of a task":   {"a creates /t/orders/l/x-#1" + expiry + "b creates /t/mail/l/x-#0", "doubt /t/orders/l/x-#1"},
		"one for two":      {claims + "; a creates /t/stock/owner" + expiry + "b creates /t/mail/owner", "doubt /t/orders/owner, registration /t/stock/owner"},
		"another's task":   {claims + "; b creates /t/mail/owner" + expiry + "c opens", "registration /t/orders/owner"},
		"another name":     {claims + expiry + "b creates /t/mail/reply", "registration /t/orders/owner"},
		"task seen before": {claims + expiry + "b creates /t/mail/owner; b deletes /t/mail/owner; b creates /t/mail/owner", "doubt /t/orders/owner"},
		"brief lock": {claims + "; wait 11; a creates /t/mail/owner; a deletes /t/mail/owner; baseline; a expires; b creates /t/mail/owner",
			"registration /t/orders/owner"},
		"with its watches": {claims + "; a watches /conf/orders; a lists /t/orders" + expiry +
			"b creates /t/payments/owner; b watches /conf/payments; b lists /t/payments", "doubt /t/orders/owner, doubt /conf/orders, doubt /t/orders"},
		"without its watch": {claims + "; a watches /conf/orders" + expiry + "b creates /t/payments/owner; b watches /conf/everyone",
			"doubt /t/orders/owner, watch /conf/orders"},
	})
}

func TestCompare_ALateWatchHidesNoLoss(t *testing.T) {
	const late = "a lists /t; b opens" + steady + "b lists /t; wait 1; "
	expectFindings(t, map[string][2]string{
		"young at the baseline":  {"a lists /t; b opens; wait 11; b lists /t; baseline; a expires; c opens", "doubt /t"},
		"after the baseline":     {late + "a expires; c opens", "doubt /t"},
		"after a reconnect":      {late + "a reconnects", "doubt /t"},
		"late one expires first": {late + "b expires; c lists /t; a expires; d opens", "doubt /t"},
		"both renewed":           {late + "a expires; c lists /t; b reconnects; b lists /t", ""},
		"late one has finished":  {late + "c opens; a reconnects; a lists /t; b closes", ""},
		"late one was answered":  {late + "b sees-children /t; a reconnects; a lists /t", ""},
		"late series has ended":  {late + "b sees-children /t; b lists /t; b sees-children /t; wait 5; a reconnects; a lists /t", ""},
		"of an election":         {"a creates /e; b watches /e; c opens" + steady + "c watches /e; c reconnects", ""},
		"successor":              {"a lists /t; b opens" + steady + "a reconnects; b lists /t; a lists /t; a expires; c opens", ""},
	})
}

func TestCompare_Watches(t *testing.T) {
	expectFindings(t, map[string][2]string{
		"forgotten":            {"a watches /c" + expiry + "b reads /c", "watch /c"},
		"forgotten, no znode":  {"a awaits /c" + expiry + "b opens", "watch /c"},
		"forgotten persistent": {"a subscribes /c" + expiry + "b opens", "watch /c"},
		"forgotten kind":       {"a watches /c; a lists /c" + expiry + "b watches /c", "watch /c"},
		"forgotten by one":     {"a watches /c; b watches /c" + expiry + "c opens", "watch /c"},
		"work has moved":       {"a watches /c; b watches /c; a creates /x; b creates /y" + expiry + "b creates /x; c opens", "doubt /c"},
		"not restored":         {"a watches /c" + steady + "a reconnects", "watch /c"},
		"restored":             {"a watches /c" + steady + "a reconnects; a restores /c", ""},
		"random name":          {"a lists /inbox/qwrt" + expiry + "b lists /inbox/zxpl", "doubt /inbox/qwrt"},
		"numbered name":        {"a lists /inbox/1; b lists /inbox/1" + expiry + "b reconnects; b lists /inbox/22; c lists /inbox/22", ""},
		"renamed by only one":  {"a lists /inbox/1; b lists /inbox/1" + expiry + "b reconnects; c lists /inbox/22", "watch /inbox/1"},
		"member's name":        {"a creates /s/ann; a lists /inbox/ann" + expiry + "b creates /s/bernard; b lists /inbox/bernard", ""},
		"unrelated sibling":    {"a watches /app/config" + expiry + "b watches /app/tasks", "watch /app/config"},
		"another kind":         {"a lists /c" + expiry + "b watches /c", "watch /c"},
		"one of a series":      {"a watches /c/1; b watches /c/2" + expiry + "c opens", "watch /c/1"},
		"deaf, but busy":       {"a creates /s/w; a lists /t; b lists /t" + expiry + "c creates /s/w; c creates /q/x", "watch /t"},
		"deaf, with two roles": {"a creates /x; a creates /y; a lists /t; b lists /t" + steady + "b reconnects", "watch /t"},
		"lost as work moves":   {"a watches /c; a creates /x; b creates /y" + expiry + "b creates /x; c opens", "watch /c"},
		"predecessor is gone":  {"a creates /e/#1; b watches /e/#1" + expiry + "b reconnects; c creates /e/#2", ""},
		"deaf follower":        {"a creates /e; b watches /e; c watches /e" + steady + "c reconnects", "watch /e"},
		"leadership moves": {"a creates /e; a lists /t; b watches /e; c watches /e" + expiry +
			"b reconnects; b creates /e; b lists /t; d watches /e", ""},
		"the leader's peer": {"a creates /s/x; b creates /s/y; a watches /s/y; c watches /s/x; c watches /s/y" + steady +
			"a reconnects; b watches /s/x", ""},
		"another role":          {"a lists /x/y" + expiry + "b watches /z", "watch /x/y"},
		"young":                 {"a opens; wait 11; a watches /c; baseline; a reconnects", ""},
		"one event":             {"a watches /c" + steady + "a sees-data /c", "doubt /c"},
		"series of events":      {"a watches /c; a sees-data /c; a watches /c" + steady + "a sees-data /c", "watch /c"},
		"members, only once":    {"a creates /s/w; b lists /s" + expiry + "b sees-children /s; c creates /s/w", "watch /s"},
		"awaited znode":         {"a awaits /c" + expiry + "b persists /c", "doubt /c"},
		"deleted znode":         {"a watches /c" + expiry + "b deletes /c", "doubt /c"},
		"one event of children": {"a lists /jobs" + steady + "a sees-children /jobs", "doubt /jobs"},
		"later series":          {"a watches /c" + steady + "a sees-data /c; a watches /c; a sees-data /c", "watch /c"},
		"being renewed":         {"a watches /c; a sees-data /c; a watches /c; wait 11; a sees-data /c; baseline", "watch /c"},
		"just answered":         {"a watches /c; wait 11; a sees-data /c; baseline", ""},
		"removed, set, lost":    {"a watches /c" + steady + "a removes /c; a watches /c; a reconnects", "watch /c"},
		"of some sessions":      {"a watches /c; b watches /c; c opens" + steady + "a reconnects", "watch /c"},
		"leader, only once":     {"a creates /e; b watches /e" + steady + "b sees-data /e", "watch /e"},
		"members beside a lock": {"a creates /l/w; a lists /l" + briefLock + "a reconnects", "watch /l"},
		"lock hides nothing":    {"a watches /c" + briefLock + "a reconnects; a lists /l", "watch /c"},
		"removed":               {"a watches /c" + steady + "a removes /c", "doubt /c"},
		"left by a lock":        {"a awaits /l/#0; a lists /l" + briefLock + "a reconnects", ""},
		"predecessor":           {"a creates /e/#1; b creates /e/#2; b watches /e/#1" + steady + "b reconnects", "watch /e/#1"},
		"election hides nothing": {"a watches /c; a creates /e/#1; b creates /e/#2; b watches /e/#1" + expiry +
			"b reconnects; c creates /e/#3; c watches /e/#2", "watch /c"},
	})
}

func TestCompare_Orphans(t *testing.T) {
	expectFindings(t, map[string][2]string{
		"retry":                  {"a creates /e/#1" + expiry + "b loses /e/#2; b creates /e/#3; b watches /e/#2", "orphan /e/#2"},
		"retry at the start":     {"a loses /e/#1; a creates /e/#2" + steady + "wait 1", "orphan /e/#1"},
		"retry of a rare lock":   {"a opens" + steady + "a loses /l/#1; a creates /l/#2", "orphan /l/#1"},
		"retry under a new name": {"a creates /s/9f86d081" + expiry + "b loses /s/aa11bb22; b creates /s/0c0ffee0", "orphan /s/aa11bb22"},
		"at every reconnect":     {"a creates /s/#1" + steady + "a reconnects; a creates /s/#2", "orphan /s/#1"},
		"found again":            {"a creates /e/#1" + expiry + "b loses /e/#2", ""},
		"deleted in time":        {"a creates /e/#1" + expiry + "b loses /e/#2; b creates /e/#3; b owns-only /e/#3", ""},
		"two contenders":         {"a creates /e/#1; a creates /e/#2" + expiry + "b loses /e/#3; b creates /e/#4", ""},
		"late contender":         {"a creates /e/#1" + expiry + "b loses /e/#2; c creates /e/#3", "doubt /e/#3"},
		"more work":              {"a creates /t/1" + expiry + "b loses /t/1; b collides /t/1; b creates /t/2", "doubt /t/2"},
		"stuck lock":             {"a opens" + briefLock + "a loses /l/#3; a creates /l/#4; a reconnects", "orphan /l/#3"},
		"failed release":         {"a opens" + briefLock + "a creates /l/#3; a reconnects", "orphan /l/#3"},
		"lock with timeouts":     {"a opens" + briefLock + "a loses /l/#3; a watches /l/#3; a creates /l/#4; a deletes /l/#4", "orphan /l/#3"},
		"growing":                {"a creates /t/#1; wait 11; a creates /t/#2; baseline; a loses /t/#3; a creates /t/#4", ""},
		"new work":               {"a opens" + steady + "a loses /t/1; a creates /t/2", ""},
		"new contenders":         {"a opens" + steady + "a creates /t/#1; a reconnects; a creates /t/#2", ""},
		"long job":               {"a opens" + briefLock + "a creates /l/#3; a reconnects; a creates /l/#4; a deletes /l/#4", ""},
	})
}

func TestHasStarted_WaitsForNewThingsButNotForRepeatedOnes(t *testing.T) {
	for script, want := range map[string]bool{
		"a watches /c; wait 29":                                     false,
		"a reads /c; wait 20; a reads /d; wait 20":                  false,
		"a watches /c; wait 30":                                     true,
		"a persists /s; a closes; wait 60":                          false,
		"a persists /s; a disconnects; wait 60":                     false,
		"a creates /l; a closes; wait 35; b opens; wait 29":         false,
		"a persists /s; a closes; wait 35; b creates /s/1; wait 10": true,
		"a creates /s/1; wait 10":                                   true,
		"a creates /s/1; wait 9; a creates /s/2; wait 9":            false,
		"a creates /s/1; wait 9; a watches /c; wait 9":              false,
		"a creates /s/1; wait 9; b opens; wait 9":                   false,
		"a creates /s; wait 5; a deletes /s; a creates /s; wait 9":  false,
		"a creates /s; wait 5; a deletes /s; a creates /s; wait 10": true,
		"a creates /l; wait 10; a deletes /l":                       true,
		"a creates /l/1; wait 30; a deletes /l/1; a creates /l/22":  true,
	} {
		if got := play(t, script).HasStarted(30 * time.Second); got != want {
			t.Errorf("%s: started = %t, want %t", script, got, want)
		}
	}
}

func TestHasStarted_WaitsForEachSessionThatSetsAWatch(t *testing.T) {
	const first = "a creates /s; a lists /t/1; b opens; wait 3; "
	for script, want := range map[string]bool{
		"b lists /t/1; wait 9":                          false,
		"b lists /t/2; wait 9":                          false,
		"b lists /t/1; wait 10":                         true,
		"a lists /t/2; wait 9":                          true,
		"b lists /t/1; b closes; wait 9; c lists /t/1":  false,
		"b lists /t/1; b closes; wait 10; c lists /t/1": true,
	} {
		if got := play(t, first+script).HasStarted(30 * time.Second); got != want {
			t.Errorf("%s: started = %t, want %t", script, got, want)
		}
	}
}

func TestHasLastingSession_IgnoresASetUpStep(t *testing.T) {
	for script, want := range map[string]bool{"a closes; wait 60; b opens; wait 9": false, "a closes; wait 60; b opens; wait 10": true} {
		if got := play(t, script).HasLastingSession(); got != want {
			t.Errorf("%s: got %t, want %t", script, got, want)
		}
	}
}

func TestTakeBaseline_ListsOnlyWhatIsSteady(t *testing.T) {
	got := play(t, "a creates /s; a watches /c; a lists /c; wait 10; b creates /t; b watches /d").TakeBaseline()
	if got.Sessions != 1 || !slices.Equal(got.Ephemerals, []string{"/s"}) || !slices.Equal(got.Watches, []string{"/c"}) {
		t.Errorf("got %+v, want only what session a has", got)
	}
}

func TestRecovery_EndsWhenAllIsBackOrAFailureHasLasted(t *testing.T) {
	for name, c := range map[string]struct {
		polls    []string // what happens before each; only the last one ends the wait
		failures int
	}{
		"recovers":              {[]string{"b opens", "wait 59; b creates /s", "b watches /c"}, 0},
		"may still retry":       {[]string{"b loses /s; b watches /c", "wait 3"}, 0},
		"deleted, and back":     {[]string{"b creates /s; b watches /c; b deletes /s", "wait 59", "b creates /s"}, 0},
		"failure after a doubt": {[]string{"b creates /s; b watches /c; b deletes /s", "wait 30; b reconnects", "wait 30", "wait 30"}, 1},
		"never recovers":        {[]string{"b opens", "wait 59", "wait 1"}, 2},
		"one failure is new":    {[]string{"b watches /c", "wait 60; b reconnects"}, 1},
		"failures take turns": {[]string{"b watches /c", "wait 50; b creates /s; b reconnects",
			"wait 50; b expires; c watches /c", "wait 20"}, 0},
	} {
		p := play(t, "a creates /s; a watches /c"+expiry+"wait 1")
		recovery := p.NewRecovery(time.Minute)
		for i, script := range c.polls {
			p.play(t, script)
			found, isOver := recovery.Poll()
			if isOver != (i == len(c.polls)-1) {
				t.Fatalf("%s: after %q, the wait is over: %t", name, script, isOver)
			}
			found = slices.DeleteFunc(found, func(f Finding) bool { return !f.IsFailure() })
			if isOver && len(found) != c.failures {
				t.Errorf("%s: the failures are %v, want %d", name, found, c.failures)
			}
		}
	}
}

func TestRecovery_GivesADoubtTheWholeLimitOnceForEachLoss(t *testing.T) {
	p := play(t, "a creates /s"+steady+"wait 1")
	for _, step := range []struct {
		script            string
		seconds, findings int
	}{
		{script: "a deletes /s", seconds: 60, findings: 1},
		{script: "a reconnects"},
		{script: "a creates /s"},
		{script: "a deletes /s", seconds: 60, findings: 1},
		{script: "a creates /s; a expires; b opens", seconds: 60, findings: 1},
	} {
		p.play(t, step.script)
		recovery := p.NewRecovery(time.Minute)
		seconds := 0
		found, isOver := recovery.Poll()
		for ; !isOver; found, isOver = recovery.Poll() {
			p.clock += time.Second
			seconds++
		}
		if seconds != step.seconds || len(found) != step.findings {
			t.Errorf("found %v after %d s, want %+v", found, seconds, step)
		}
	}
}

func TestReconcile_KeepsWhatIsNewerThanTheList(t *testing.T) {
	p := play(t, "a creates /old; wait 2; a deletes /old; a creates /new")
	p.Reconcile(map[string]wire.SessionID{"/old": 'a'}, time.Second)
	p.play(t, "wait 11")
	if got := p.TakeBaseline().Ephemerals; !slices.Equal(got, []string{"/new"}) {
		t.Errorf("the service holds %q, want /new", got)
	}
}
