package service

import "slices"

// findOrphans returns the znodes that their sessions seem to have lost track of when a connection broke.
func (t *Tracker) findOrphans(held []*znode) (found []Finding) {
	byPattern := make(map[string][]*znode)
	for _, z := range held {
		byPattern[z.pattern] = append(byPattern[z.pattern], z)
	}
	isBlocked := make(map[string]bool) // the znodes behind a stuck lock only wait
	for _, z := range held {
		if !z.hasOutlivedConnection() || isBlocked[z.pattern] {
			continue
		}
		if t.isStuckLock(z) {
			isBlocked[z.pattern] = true
			found = append(found, finding(Orphan, z.path, "the ephemeral znode %.300s is orphaned: before the faults, such znodes were soon deleted"))
		} else if duplicate := t.findDuplicate(z, byPattern[z.pattern]); duplicate != nil {
			found = append(found, finding(Orphan, z.path, "the ephemeral znode %.300s is orphaned: its session has created %.300s in its place", duplicate.path))
		}
	}
	return found
}

// isStuckLock spares a znode that its owner knows of while others like it come and go: that is a long job among short ones.
func (t *Tracker) isStuckLock(z *znode) bool {
	isStalled := t.releases[z.pattern].last < z.owner.connectedAt
	return t.baseline.brief[z.pattern] && (z.mayBeUnknownToOwner() || isStalled)
}

// findDuplicate returns the znode that z's session has created in its place, or nil. alike has all znodes of z's pattern, the
// oldest first. One session may run several contenders, so there must be more of them than before.
func (t *Tracker) findDuplicate(z *znode, alike []*znode) *znode {
	steady := t.baseline.counts[z.pattern]
	if len(alike) <= steady {
		return nil
	}
	hasFixedCount := steady > 0 && !t.baseline.unsteady[z.pattern]
	for _, later := range alike[slices.Index(alike, z)+1:] {
		switch {
		case later.owner != z.owner:
		case hasFixedCount && z.mayBeUnknownToOwner(): // a retry, under any name
			return later
		case hasFixedCount && z.isRepeatedBy(later): // it registers at every reconnect
			return later
		case steady == 0 && z.isReplyLost && z.isRepeatedBy(later):
			return later
		}
	}
	return nil
}

// isRepeatedBy reports whether the session has later sent the same sequential create.
func (z *znode) isRepeatedBy(later *znode) bool {
	if later.owner != z.owner || later.data != z.data || later.path <= z.path {
		return false
	}
	return sequenceNumber.ReplaceAllString(z.path, "") == sequenceNumber.ReplaceAllString(later.path, "")
}

// mayBeUnknownToOwner disregards the mention of a sequential znode, since a contender watches its own orphan as its predecessor.
func (z *znode) mayBeUnknownToOwner() bool {
	return z.isReplyLost && (z.isSequential() || !z.isMentioned)
}
