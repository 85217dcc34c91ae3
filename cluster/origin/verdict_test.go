package origin

import (
	"reflect"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

type (
	ids     = []wire.ServerID
	servers = map[wire.ServerID]Server
)

func answers(kind Kind, last wire.Zxid) Server {
	p := peermsg.LogPosition{LastZxid: last, LostLog: kind == Empty || kind == Partial, LogIntact: kind == Standalone || kind == Member}
	return Server{Kind: kind, LogPosition: p, Answers: true}
}

func inLaterEpoch(s Server) Server {
	s.CurrentEpoch++
	return s
}

func stopped(s Server) Server {
	s.Answers = false
	return s
}

var (
	empty    = answers(Empty, 0)
	trusted  = Server{Kind: Empty, Answers: true}
	unused   = answers(Member, 0)
	clone    = answers(Standalone, 5)
	original = answers(Standalone, 6)
	member   = answers(Member, 5)
	imported = answers(Imported, 5)
	disk     = answers(Recovered, 5)
	unseen   = Server{HasUnseenData: true}
	loading  = Server{Loading: true}
)

// Server 1 judges server 2. The voters are 1 to 3, and 4 is an observer.
func judge(v View) Verdict {
	v.Self = 1
	if v.Config.Voters == nil {
		v.Config = quorum.Config{Voters: ids{1, 2, 3}, Observers: ids{4}}
	}
	return v.Judge(2)
}

func TestJudge_NoVoteForACandidateThatMayLackKnownData(t *testing.T) {
	weightless := quorum.Config{Voters: ids{1, 2, 3}}
	require.NoError(t, weightless.Groups.Set("group.1", "1:2:3"))
	require.NoError(t, weightless.Groups.Set("weight.3", "0"))
	for name, c := range map[string]struct {
		view View
		want Wait
	}{
		"a bootstrap":                      {View{Servers: servers{1: empty, 2: empty, 3: empty}}, Wait{}},
		"this server was emptied":          {View{Servers: servers{1: empty, 2: empty}, EnsembleExists: true}, Wait{Cause: MustJoin}},
		"it may join an unused ensemble":   {View{Servers: servers{1: empty, 2: unused}, EnsembleExists: true}, Wait{}},
		"a client has seen data":           {View{Servers: servers{1: empty, 2: empty}, ClientHasSeenData: true}, Wait{ClientSawData, ids{3}}},
		"no voter has those data":          {View{Servers: servers{1: empty, 2: empty, 3: stopped(empty)}, ClientHasSeenData: true}, Wait{}},
		"the operator gives them up":       {View{Servers: servers{1: trusted, 2: trusted}, ClientHasSeenData: true}, Wait{}},
		"a client of restored servers":     {View{Servers: servers{1: imported, 2: imported}, ClientHasSeenData: true}, Wait{}},
		"a voter has shown data":           {View{Servers: servers{1: empty, 2: empty, 3: unseen}}, Wait{SilentWithData, ids{3}}},
		"a member has stopped":             {View{Servers: servers{1: trusted, 2: trusted, 3: stopped(member)}}, Wait{SilentWithData, ids{3}}},
		"a member does not stand":          {View{Servers: servers{1: trusted, 2: trusted, 3: member}}, Wait{OtherElection, ids{3}}},
		"an observer has the only copy":    {View{Servers: servers{1: empty, 2: empty, 4: member}}, Wait{OnlyObserver, ids{4}}},
		"an unused ensemble's first write": {View{Servers: servers{1: unused, 2: unused, 3: unseen}}, Wait{}},
		"data from before the bootstrap":   {View{Servers: servers{1: unused, 2: unused, 3: {HasUnseenData: true, HasOlderData: true}}}, Wait{SilentWithData, ids{3}}},
		"the original is no candidate":     {View{Servers: servers{1: clone, 2: clone, 3: original}}, Wait{OtherElection, ids{3}}},
		"the original has stopped":         {View{Servers: servers{1: empty, 2: clone, 3: stopped(original)}}, Wait{SilentWithData, ids{3}}},
		"the original is an observer":      {View{Servers: servers{1: clone, 2: clone, 4: original}}, Wait{NewestCannotLead, ids{4}}},
		"the original has weight 0":        {View{Servers: servers{1: clone, 2: clone, 3: original}, Config: weightless}, Wait{NewestCannotLead, ids{3}}},
		"a clone has begun to copy it":     {View{Servers: servers{1: clone, 2: member, 3: stopped(original)}}, Wait{SilentWithData, ids{3}}},
		"the ensemble has gone on":         {View{Servers: servers{1: clone, 2: inLaterEpoch(member), 3: stopped(original)}}, Wait{}},
		"an older clone has stopped":       {View{Servers: servers{1: empty, 2: original, 3: stopped(clone)}}, Wait{}},
		"an equal clone has stopped":       {View{Servers: servers{1: empty, 2: clone, 3: stopped(clone)}}, Wait{}},
		"a voter may be a fork":            {View{Servers: servers{1: clone, 2: clone, 3: unseen}}, Wait{SilentWithData, ids{3}}},
		"an observer may be a fork":        {View{Servers: servers{1: clone, 2: clone, 4: unseen}}, Wait{}},
		"a member may have served":         {View{Servers: servers{1: clone, 2: clone, 3: stopped(member)}}, Wait{SilentWithData, ids{3}}},
		"a member answers":                 {View{Servers: servers{1: clone, 2: clone, 3: member}}, Wait{}},
		"an unused member has stopped":     {View{Servers: servers{1: clone, 2: clone, 3: stopped(unused)}}, Wait{}},
		"members outvote a longer log":     {View{Servers: servers{1: member, 2: member, 3: stopped(answers(Member, 6))}}, Wait{}},
		"so do imports":                    {View{Servers: servers{1: imported, 2: imported, 3: stopped(answers(Imported, 6))}}, Wait{}},
		"the newest recovered disk":        {View{Servers: servers{1: disk, 2: disk, 3: empty}}, Wait{}},
		"a newer disk has weight 0":        {View{Servers: servers{1: disk, 2: disk, 3: answers(Recovered, 6)}, Config: weightless}, Wait{NewestCannotLead, ids{3}}},
		"a newer observer has stopped":     {View{Servers: servers{1: disk, 2: disk, 4: stopped(answers(Recovered, 6))}}, Wait{}},
		"this disk is newer":               {View{Servers: servers{1: disk, 2: answers(Member, 4)}}, Wait{OtherElection, ids{1}}},
		"trust beside a newer disk":        {View{Servers: servers{1: trusted, 2: member, 3: answers(Recovered, 6)}}, Wait{OtherElection, ids{3}}},
		"trust beside an equal disk":       {View{Servers: servers{1: trusted, 2: member, 3: disk}}, Wait{}},
		"that disk has stopped":            {View{Servers: servers{1: trusted, 2: member, 3: stopped(answers(Recovered, 6))}}, Wait{}},
		"trust beside a longer observer":   {View{Servers: servers{1: trusted, 2: member, 4: answers(Member, 6)}}, Wait{}},
		"members beside a newer disk":      {View{Servers: servers{1: member, 2: member, 3: answers(Recovered, 6)}}, Wait{}},
		"no trust, and so no vote to lose": {View{Servers: servers{1: empty, 2: member, 3: answers(Recovered, 6)}}, Wait{}},
		"a copy of this disk":              {View{Servers: servers{1: disk, 2: answers(Partial, 5)}}, Wait{OtherElection, ids{1}}},
		"a copy beside an import":          {View{Servers: servers{1: empty, 2: answers(Partial, 5), 3: imported}}, Wait{OtherElection, ids{3}}},
		"that import has stopped":          {View{Servers: servers{1: empty, 2: answers(Partial, 5), 3: stopped(imported)}}, Wait{}},
		"a copy beside other copies":       {View{Servers: servers{1: trusted, 2: answers(Partial, 5), 3: answers(Partial, 5), 4: member}}, Wait{}},
	} {
		got := judge(c.view)
		if wantsVeto := c.want.Cause != NoWait; got.Veto != wantsVeto || wantsVeto && !reflect.DeepEqual(got.Wait, c.want) {
			t.Errorf("%s: %+v, want the veto %+v", name, got, c.want)
		}
	}
}

func TestJudge_WaitsForASilentVoterByTheCandidatesKindAndThenWarns(t *testing.T) {
	const never = MaxPeriods + 1
	for name, c := range map[string]struct {
		view    View
		periods int
		cause   Cause
		silent  bool // no warning follows
	}{
		"empty":                            {view: View{Servers: servers{1: empty, 2: empty}}, periods: 1, cause: SilentVoters},
		"empty, and the voter loads":       {view: View{Servers: servers{1: empty, 2: empty, 3: loading}}, periods: MaxPeriods, cause: SilentVoters},
		"empty, and the voter restarts":    {view: View{Servers: servers{1: empty, 2: empty}, LastLoading: 3}, periods: 4, cause: SilentVoters},
		"empty, and it never ends to":      {view: View{Servers: servers{1: empty, 2: empty}, LastLoading: never}, periods: MaxPeriods, cause: SilentVoters},
		"empty again, after it has served": {view: View{Servers: servers{1: empty, 2: unused}, HasServed: true}, periods: 1, cause: SilentVoters},
		"unused, after a restart":          {view: View{Servers: servers{1: unused, 2: unused}}, periods: 1, cause: SilentVoters},
		"unused, and serving":              {view: View{Servers: servers{1: unused, 2: unused}, HasServed: true}, silent: true},
		"unused, beside its first write":   {view: View{Servers: servers{1: unused, 2: unused, 3: unseen}}, silent: true},
		"standalone":                       {view: View{Servers: servers{1: clone, 2: clone}}, periods: 1, cause: SilentVoters},
		"standalone, and the voter loads":  {view: View{Servers: servers{1: empty, 2: clone, 3: loading}}, periods: MaxPeriods, cause: SilentVoters},
		"standalone, and a clone stops":    {view: View{Servers: servers{1: empty, 2: original, 3: stopped(clone)}}, periods: 1, cause: SilentVoters},
		"an import by a majority":          {view: View{Servers: servers{1: imported, 2: imported, 3: loading}}},
		"ZooKeeper's files":                {view: View{Servers: servers{1: imported, 2: imported}, HasImportedFiles: true}, periods: 1, cause: SilentVoters},
		"those, and the voter loads":       {view: View{Servers: servers{1: imported, 2: imported, 3: loading}, HasImportedFiles: true}, periods: MaxPeriods, cause: SilentVoters},
		"the voter still runs ZooKeeper":   {view: View{Servers: servers{1: imported, 2: imported, 3: {Loading: true, RunsZooKeeper: true}}, HasImportedFiles: true}},
		"an import by a minority":          {view: View{Servers: servers{1: empty, 2: imported}}, periods: never, cause: ImportNeedsAll},
		"a recovery":                       {view: View{Servers: servers{1: disk, 2: disk}}, periods: never, cause: RecoveryNeedsAll},
		"members":                          {view: View{Servers: servers{1: member, 2: member, 3: loading}}, silent: true},
		"a member and a clone":             {view: View{Servers: servers{1: clone, 2: member, 3: stopped(member)}}},
		"a member and a trusted server":    {view: View{Servers: servers{1: trusted, 2: member}}},
	} {
		for c.view.Waited = range never {
			want := Wait{}
			if c.view.Waited < c.periods {
				want = Wait{c.cause, ids{3}}
			}
			got := judge(c.view)
			if got.Veto || !reflect.DeepEqual(got.Wait, want) || reflect.DeepEqual(got.Absent, ids{3}) == c.silent {
				t.Errorf("%s, after %d periods: %+v, want %+v, and a warning: %t", name, c.view.Waited, got, want, !c.silent)
			}
		}
	}
}

func TestJudge_AwaitsLinksOnlyIfAMemberNeedsATrustedServer(t *testing.T) {
	for name, c := range map[string]struct {
		servers servers
		want    bool
	}{
		"a member and a trusted server":  {servers{1: trusted, 2: member}, true},
		"all have answered":              {servers{1: trusted, 2: member, 3: empty}, false},
		"an ordinary failover":           {servers{1: member, 2: member}, false},
		"an import and a trusted server": {servers{1: trusted, 2: imported}, false},
		"a member and a clone":           {servers{1: clone, 2: member}, false},
		"a member and an empty server":   {servers{1: empty, 2: member}, false},
	} {
		if got := judge(View{Servers: c.servers}).AwaitsLinks; got != c.want {
			t.Errorf("%s: awaits links = %t, want %t", name, got, c.want)
		}
	}
}

func TestJudge_VotesOfEmptyServersCountOnlyIfNoRecordCanBeLost(t *testing.T) {
	for name, c := range map[string]struct {
		servers servers
		want    bool
	}{
		"a bootstrap":                        {servers{1: empty, 2: empty}, true},
		"a stopped voter is not counted":     {servers{1: empty, 2: empty, 3: stopped(unused), 4: unused}, true},
		"an interrupted bootstrap":           {servers{1: empty, 2: unused}, false},
		"an interrupted bootstrap, with all": {servers{1: empty, 2: unused, 3: empty}, true},
		"standalone data":                    {servers{1: empty, 2: clone}, true},
		"a member":                           {servers{1: empty, 2: member, 3: empty}, false},
		"an import":                          {servers{1: empty, 2: imported}, false},
		"an import, with all":                {servers{1: empty, 2: imported, 3: empty}, true},
		"a recovery, with all":               {servers{1: empty, 2: disk, 3: empty}, true},
		"copies of an import":                {servers{1: answers(Partial, 5), 2: imported, 3: member}, true},
		"a write has followed the import":    {servers{1: empty, 2: answers(Member, 6), 3: imported}, false},
		"damaged logs":                       {servers{1: empty, 2: answers(Partial, 5), 3: answers(Partial, 5)}, false},
	} {
		if got := judge(View{Servers: c.servers}).AllVotesCount; got != c.want {
			t.Errorf("%s: all votes count = %t, want %t", name, got, c.want)
		}
	}
}

func TestJudge_ObserverKnowsByItsOwnLogThatTheEnsembleHasRun(t *testing.T) {
	v := View{Config: quorum.Config{Voters: ids{2, 3, 4}, Observers: ids{1}}, Servers: servers{1: member, 2: empty, 3: empty, 4: empty}}
	if judge(v).AllVotesCount {
		t.Error("the votes of empty servers count")
	}
}

// It is no veto: two servers that withheld their votes for each other would never elect.
func TestJudge_OnlyAnEmptyCandidateWaitsForAServerThatWithholdsItsVote(t *testing.T) {
	for kind, want := range map[Kind]Cause{Empty: OtherElection, Imported: NoWait} {
		own := answers(kind, 0)
		if kind == Imported {
			own = answers(kind, 5)
		}
		peer := own
		peer.WithholdsVote = true
		got := View{Self: 1, Config: quorum.Config{Voters: ids{1, 2, 3}}, Servers: servers{1: own, 2: peer}}.Judge(1)
		if got.Veto || got.Wait.Cause != want {
			t.Errorf("kind %d: got %+v, want the cause %d without a veto", kind, got, want)
		}
	}
}
