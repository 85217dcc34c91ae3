package subtree

import (
	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

type stepKind int

const (
	createNode stepKind = iota
	raiseSequence
	setData
	setACL
	finishACL // replace the temporary ACL of a created znode with its final ACL
	deleteNode
	checkUnchanged // write nothing, but fail the multi if the znode's data were set since planning
)

// planStep is one conditional write of a plan.
type planStep struct {
	*Node
	kind        stepKind
	plannedStat wire.Stat // the existing znode's Stat at planning time
	children    int32     // number of children that the plan creates
	// followsSetData means that an earlier step writes the znode's data, and so changes its Stat.
	followsSetData bool
	// oversized means that the data fit a plain setData, but perhaps not a create or a multi. They are written after the
	// step's other operations.
	oversized bool
	// allowsCreates means that the ACL is inherited from an existing znode, so the operator needs no staging ACL.
	allowsCreates bool
}

func (s *planStep) staged() bool {
	return s.kind == createNode && s.children > 0 && !s.allowsCreates && needsStaging(s.ACL)
}

func (s *planStep) writesData() bool { return s.kind == createNode || s.kind == setData }

func (s *planStep) writesACL() bool { return s.kind == setACL || s.kind == finishACL }

// size estimates the bytes that the step adds to a multi.
func (s *planStep) size() int {
	n := 2*len(s.Path) + 128
	if s.writesData() && !s.oversized {
		n += len(s.Data)
	}
	for _, a := range s.ACL {
		n += 12 + len(a.ID.Scheme) + len(a.ID.ID)
	}
	return n
}

// requests returns the operations of a step for a multi and, if it is oversized, the write that has to follow the multi.
func (a *applier) requests(s *planStep) (ops []wire.Request, after *wire.SetData) {
	raise := wire.RaiseVersions{Path: s.Path}
	sequence := s.NextSequence
	if a.opts.ExactSequenceCounters && sequence > 0 {
		sequence -= s.children
	}
	switch s.kind {
	case createNode:
		create := s.createRequest(s.Path)
		if s.staged() {
			create.ACL = temporaryACL(s.ACL, a.operator)
		}
		ops = append(ops, create)
		if !s.oversized {
			create.Data = s.Data
		}
		raise.Version, raise.Aversion, raise.NextSequence = max(s.Version, 0), max(s.Aversion, 0), max(sequence, 0)
	case raiseSequence:
		raise.NextSequence = max(sequence, 0)
	case setData:
		ops = a.statCheck(s)
		if !s.oversized {
			ops = append(ops, &wire.SetData{Path: s.Path, Data: s.Data, Version: s.plannedStat.Version})
		}
		raise.Version = max(s.Version, 0)
		// no need to raise the version, which would require the ADMIN permission
		if raise.Version <= s.plannedStat.Version+1 || s.isEarlierStateOf(s.plannedStat) {
			raise.Version = 0
		}
	case setACL, finishACL:
		if !s.followsSetData || !a.setsACLsInline() { // otherwise the same multi has checked the znode, and then changed it
			ops = a.statCheck(s)
		}
		ops = append(ops, &wire.SetACL{Path: s.Path, ACL: s.ACL, Version: s.plannedStat.Aversion, InMulti: a.PreservesVersions})
	case deleteNode:
		ops = append(a.statCheck(s), &wire.Delete{Path: s.Path, Version: s.plannedStat.Version})
	case checkUnchanged:
		ops = append(ops, &wire.Check{Path: s.Path, Version: s.plannedStat.Version})
	}
	if s.oversized {
		after = &wire.SetData{Path: s.Path, Data: s.Data, Version: s.plannedStat.Version}
		raise.Version = max(raise.Version-1, 0)
		if a.PreservesVersions && raise.Version > 0 { // the setData that follows increments the version by 1
			after.Version = znode.MaxVersionCounter(after.Version, raise.Version)
		}
	}
	if a.PreservesVersions && (len(ops) == 0 || raise != wire.RaiseVersions{Path: s.Path}) {
		ops = append(ops, &raise)
	}
	return ops, after
}

// createRequest returns a create with the znode's kind and ACL, and no data.
func (s *planStep) createRequest(path string) *wire.Create {
	q := &wire.Create{Kind: wire.OpCreate, Path: path, ACL: s.ACL}
	switch s.Kind {
	case wire.Container:
		q.Kind, q.Mode = wire.OpCreateContainer, wire.ModeContainer
	case wire.TTL:
		q.Kind, q.Mode, q.TTL = wire.OpCreateTTL, wire.ModeTTL, s.TTL
	}
	return q
}

const anyZxid = ^wire.Zxid(0)

// statCheck returns a check that fails the multi if the znode's data or ACL were set since planning, or if it was deleted
// and recreated. It returns nil if the server does not support the check.
func (a *applier) statCheck(s *planStep) []wire.Request {
	if !a.PreservesVersions {
		return nil
	}
	want := wire.Stat{Czxid: s.plannedStat.Czxid, Mzxid: s.plannedStat.Mzxid, Aversion: s.plannedStat.Aversion,
		Pzxid: anyZxid, Ctime: -1, Mtime: -1, Version: -1, Cversion: -1, EphemeralOwner: -1, DataLength: -1, NumChildren: -1}
	if s.kind == finishACL { // the temporary entries must go, whatever the data are
		want.Mzxid = anyZxid
	}
	return []wire.Request{&wire.CheckStat{Path: s.Path, Version: -1, Stat: want}}
}

// looksApplied reports whether a znode looks as if the step had been carried out.
func (s *planStep) looksApplied(live *state) bool {
	switch {
	case s.kind == deleteNode:
		return live.code == wire.NoNode
	case live.code == wire.NoNode, s.kind == raiseSequence, s.kind == checkUnchanged:
		return false
	case live.code == wire.NoAuth:
		return s.kind != setData
	case s.writesACL():
		return sameACL(live.acl, s.ACL)
	}
	return live.hasWantedData
}

// createdAlready reports whether the znode of a create exists with the wanted data and ACL, or with the staging ACL.
// That is no conflict: the last multi of an interrupted run can be committed after the rerun has made its plan.
func (s *planStep) createdAlready(live *state) bool {
	return s.kind == createNode && live.code == wire.OK && live.stat.EphemeralOwner == 0 && live.hasWantedData &&
		(sameACL(live.acl, s.ACL) || isStaging(live.acl, s.ACL))
}

// isOutdated reports whether a concurrent write has invalidated the step's precondition.
func (s *planStep) isOutdated(live *state) bool {
	switch s.kind {
	case createNode:
		return live.code != wire.NoNode
	case raiseSequence:
		return live.code == wire.NoNode
	}
	sameZnode := live.code == wire.OK && live.stat.Czxid == s.plannedStat.Czxid
	sameData := s.kind == finishACL || live.stat.Mzxid == s.plannedStat.Mzxid
	return !sameZnode || !sameData || live.stat.Aversion != s.plannedStat.Aversion
}
