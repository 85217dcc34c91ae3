package wire

import "troupe/wire/internal/wiretest"

// sampleStat has a different value in every field, so that a test notices if two are mixed up.
var sampleStat = Stat{Czxid: 0x100000002, Mzxid: 0x100000003, Ctime: 1700000000004, Mtime: 1700000000005,
	Version: 6, Cversion: -7, Aversion: 8, EphemeralOwner: -0x7ffffffffffffff6, DataLength: 10,
	NumChildren: 11, Pzxid: 0x10000000c}

var sampleACL = []ACL{{PermRead | PermAdmin, ID{"digest", "jo:aGFzaA=="}}, {-1, ID{"ip", "10.0.0.0/8"}}}

// sampleRequests returns requests of every kind, with every field set.
func sampleRequests() []Request {
	reads := []Request{&GetData{Path: "/r"}, &GetChildren{Path: "/c", Watch: true}}
	writes := []Request{
		&Create{Kind: OpCreate, Path: "/m", Data: []byte("d"), ACL: OpenACL},
		&Create{Kind: OpCreate2, Path: "/m2", ACL: sampleACL, Mode: ModeEphemeralSequential},
		&Create{Kind: OpCreateContainer, Path: "/mc", Data: []byte{}, ACL: OpenACL, Mode: ModeContainer},
		&Create{Kind: OpCreateTTL, Path: "/mt", ACL: OpenACL, Mode: ModeTTL, TTL: 1 << 40},
		&Delete{Path: "/m", Version: 3}, &SetData{Path: "/m", Data: []byte("x"), Version: -1},
		&Check{Path: "/m", Version: 5}, reads[0],
	}
	return []Request{
		&Create{Kind: OpCreate, Path: "/a", Data: []byte("data"), ACL: sampleACL, Mode: ModePersistentSequential},
		&Create{Kind: OpCreate, Path: "", ACL: nil, Mode: -1},
		&Create{Kind: OpCreate2, Path: "/a", Data: []byte{}, ACL: OpenACL, Mode: ModeEphemeral},
		&Create{Kind: OpCreateContainer, Path: "/c", ACL: OpenACL, Mode: ModeContainer},
		&Create{Kind: OpCreateTTL, Path: "/t", Data: []byte{0, 255}, ACL: ReadACL, Mode: ModeTTLSequential, TTL: -2},
		&Delete{Path: "/d", Version: 1 << 30}, &Exists{Path: "/e", Watch: true}, &GetData{Path: "/g\u00e4", Watch: true},
		&SetData{Path: "/s", Data: []byte("new"), Version: 9}, &SetData{Path: "/s", Version: -1},
		&GetACL{Path: "/ga"}, &SetACL{Path: "/sa", ACL: sampleACL, Version: 2},
		&GetChildren{Path: "/gc", Watch: true}, &GetChildren{Path: "/gc", WithStat: true},
		&Sync{Path: "/sy"}, &Ping{}, &Check{Path: "/ch", Version: -2},
		&Multi{Ops: writes}, &Multi{}, &MultiRead{Ops: reads}, &MultiRead{},
		&Reconfig{Joining: "j", Leaving: "l", NewMembers: "n", ConfigID: -1},
		&Watches{Kind: OpCheckWatches, Path: "/w", Type: WatcherAny},
		&Watches{Kind: OpRemoveWatches, Path: "/w", Type: WatcherData},
		&DeleteContainer{Path: "/dc", Czxid: 0x700000001, Mtime: 1700000000000},
		&Auth{Type: 4, Scheme: "digest", Auth: []byte("jo:pw")}, &Auth{},
		&SetWatches{Kind: OpSetWatches, Relative: 0x2a, Data: []string{"/a", ""}, Exist: []string{"/b"}, Child: []string{"/c"}},
		&SetWatches{Kind: OpSetWatches2, Relative: ^Zxid(0), Data: []string{"/a"}, Exist: []string{"/b"},
			Child: []string{"/c"}, Persistent: []string{"/d"}, Recursive: []string{"/e", "/f"}},
		&SetWatches{Kind: OpSetWatches2},
		&Sasl{Token: []byte("token")}, &Sasl{}, &GetEphemerals{Prefix: "/p"}, &GetAllChildrenNumber{Path: "/n"},
		&AddWatch{Path: "/aw", Mode: WatchPersistentRecursive}, &WhoAmI{},
		&CreateSession{Timeout: 30000, Password: []byte("0123456789abcdef")}, &CloseSession{},
		&ListChildren{Path: "/lc", Watch: true, Kind: EphemeralChildren}, &ListChildren{Path: "/lc", Kind: PersistentChildren, More: true, Data: true},
		&ListRecursive{Path: "/lr", Limit: 1 << 31}, &CheckNotExists{Path: "/ne", Version: -1}, &CheckStat{Path: "/cs", Version: 3, Stat: sampleStat},
		&Create{Kind: OpCreateIfNotExists, Path: "/ci", Data: []byte("data"), ACL: OpenACL}, &TryRemove{Path: "/tr", Version: 2},
		&RemoveRecursive{Path: "/rr", Limit: 7},
		&RaiseVersions{Path: "/rc", Version: 1, Aversion: 2, NextSequence: 3},
		&SetACL{Path: "/ma", ACL: sampleACL, Version: 2, InMulti: true}, &GetNodeKind{Path: "/gk"},
		&MultiRead{Ops: []Request{&Exists{Path: "/e"}, &GetChildren{Path: "/c", WithStat: true}, &ListChildren{Path: "/l", More: true, Stats: true}}},
		&Multi{Ops: []Request{&CheckNotExists{Path: "/ne"}, &RemoveRecursive{Path: "/rr"}, &TryRemove{Path: "/tr"}, &CheckStat{Path: "/cs"}}},
	}
}

// sampleReply is a reply's body and the operation that it answers.
type sampleReply struct {
	op   OpCode
	body Body
}

func sampleReplies() []sampleReply {
	results := []Result{
		{Op: OpCreate, Body: &PathReply{"/m"}}, {Op: OpCreate2, Body: &PathStatReply{"/m2", sampleStat}},
		{Op: OpSetData, Body: &StatReply{sampleStat}}, {Op: OpDelete}, {Op: OpCheck},
		{Op: OpError, Err: NoNode}, {Op: OpError, Err: OK}, {Op: OpError, Err: RuntimeInconsistency},
		{Op: OpGetData, Body: &DataReply{[]byte("x"), sampleStat}}, {Op: OpGetChildren, Body: &NamesReply{Names: []string{"c"}}},
	}
	return []sampleReply{
		{OpCreate, &PathReply{"/a"}}, {OpSync, &PathReply{"/s"}},
		{OpCreate2, &PathStatReply{"/a", sampleStat}}, {OpCreateContainer, &PathStatReply{"/a", sampleStat}},
		{OpCreateTTL, &PathStatReply{"/a", sampleStat}},
		{OpExists, &StatReply{sampleStat}}, {OpSetData, &StatReply{sampleStat}}, {OpSetACL, &StatReply{sampleStat}},
		{OpGetData, &DataReply{[]byte("data"), sampleStat}}, {OpGetData, &DataReply{nil, sampleStat}},
		{OpGetData, &DataReply{[]byte{}, sampleStat}}, {OpReconfig, &DataReply{[]byte("servers"), sampleStat}},
		{OpGetACL, &ACLReply{sampleACL, sampleStat}},
		{OpGetChildren, &NamesReply{Names: []string{"x", "yy"}}}, {OpGetChildren, &NamesReply{}},
		{OpGetEphemerals, &NamesReply{Names: []string{"/e"}}}, {OpGetChildren2, &NamesStatReply{Names: []string{"z"}, Stat: sampleStat}},
		{OpGetAllChildrenNumber, &CountReply{1 << 30}}, {OpAddWatch, &CodeReply{NoWatcher}},
		{OpWhoAmI, &WhoAmIReply{[]ID{{"ip", "127.0.0.1"}, {"digest", "jo"}}}},
		{OpMulti, &MultiReply{results}}, {OpMulti, &MultiReply{}}, {OpMultiRead, &MultiReply{results[5:]}},
		{OpNotification, &WatchEvent{Type: EventNodeDeleted, State: StateSyncConnected, Path: "/w"}},
		{OpFilteredList, &NamesStatReply{Names: []string{"z"}, Stat: sampleStat}}, {OpCreateIfNotExists, &PathReply{"/a"}},
		{OpListRecursive, &NamesReply{Names: []string{"/a/b"}}},
		{OpListWithData, &ChildrenReply{NamesStatReply{Names: []string{"z"}, Stat: sampleStat}, []Stat{sampleStat}, [][]byte{[]byte("data")}}},
		{OpCheckNotExists, nil}, {OpCheckStat, nil}, {OpTryRemove, nil}, {OpRemoveRecursive, nil},
		{OpRaiseVersions, nil}, {OpMultiSetACL, &StatReply{sampleStat}}, {OpGetNodeKind, &NodeKindReply{TTL, 5000}},
		{OpDelete, nil}, {OpCheck, nil}, {OpPing, nil}, {OpAuth, nil}, {OpSetWatches, nil}, {OpSetWatches2, nil},
		{OpCheckWatches, nil}, {OpRemoveWatches, nil}, {OpCloseSession, nil},
	}
}

// generator returns random protocol values.
type generator struct{ wiretest.Rand }

func (m generator) strings() []string {
	var v []string
	for n := m.Intn(4); n > 0; n-- {
		v = append(v, m.Text())
	}
	return v
}

func (m generator) ids() []ID {
	var v []ID
	for n := m.Intn(4); n > 0; n-- {
		v = append(v, ID{m.Text(), m.Text()})
	}
	return v
}

func (m generator) acl() []ACL {
	var v []ACL
	for _, id := range m.ids() {
		v = append(v, ACL{Perm(m.Int32()), id})
	}
	return v
}

// request returns a random request, which can be a part of a multi if allowedInMulti is true.
func (m generator) request(inMulti bool) Request {
	p := m.Text()
	switch n := m.Intn(20); {
	case n < 4:
		r := &Create{Kind: []OpCode{OpCreate, OpCreate2, OpCreateContainer, OpCreateTTL}[n], Path: p,
			Data: m.Bytes(), ACL: m.acl(), Mode: CreateMode(m.Int32())}
		if r.Kind == OpCreateTTL {
			r.TTL = m.Int64()
		}
		return r
	case n == 4:
		return &Delete{p, m.Int32()}
	case n == 5:
		return &SetData{p, m.Bytes(), m.Int32()}
	case n == 6:
		return &Check{p, m.Int32()}
	case n == 7:
		return &GetData{p, m.Intn(2) == 0}
	case n == 8 || inMulti:
		return &GetChildren{Path: p, Watch: m.Intn(2) == 0}
	}
	return m.other(p)
}

func (m generator) other(p string) Request {
	switch m.Intn(12) {
	case 0:
		return &Multi{m.members()}
	case 1:
		return &MultiRead{m.members()}
	case 2:
		return &SetACL{Path: p, ACL: m.acl(), Version: m.Int32()}
	case 3:
		return &SetWatches{OpSetWatches2, Zxid(m.Int64()), m.strings(), m.strings(), m.strings(), m.strings(), m.strings()}
	case 4:
		return &Reconfig{p, m.Text(), m.Text(), m.Int64()}
	case 5:
		return &CreateSession{m.Int32(), m.Bytes()}
	case 6:
		return &DeleteContainer{p, Zxid(m.Int64()), m.Int64()}
	case 7:
		return &Exists{p, m.Intn(2) == 0}
	case 8:
		return &AddWatch{p, AddWatchMode(m.Int32())}
	case 9:
		return &Watches{OpRemoveWatches, p, WatcherType(m.Int32())}
	case 10:
		return &Auth{m.Int32(), p, m.Bytes()}
	}
	return &GetEphemerals{p}
}

func (m generator) members() []Request {
	var ops []Request
	for n := m.Intn(5); n > 0; n-- {
		ops = append(ops, m.request(true))
	}
	return ops
}

// allOps calls f for every number from -120 to 520, a range that includes all opcodes.
func allOps(f func(OpCode)) {
	for op := OpCode(-120); op <= 520; op++ {
		f(op)
	}
}
