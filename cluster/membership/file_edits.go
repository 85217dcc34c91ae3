package membership

import (
	"fmt"
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// A file that differs from the membership was either edited, or left behind by a change. Three lines in an ensemble of
// five may begin a shrink, or have missed the growth. To tell which, a server records its baseline. Only reports depend
// on it.

// Baseline is what a server's file had when it last asked for no change. The zero value means that this is unknown.
type Baseline struct {
	Self  wire.ServerID
	Lines Membership
}

// IsKnown reports whether the baseline has lines.
func (b Baseline) IsKnown() bool { return len(b.Lines.Servers) > 0 }

// AssumedBaseline stands in for the baseline of a server that has recorded none, as after an upgrade. rules are the
// stored rules, which a reconfiguration leaves as they were. If one of their voters now has a file with other voters,
// that file has been edited since, and so should have the logged membership.
func (f Facts) AssumedBaseline(rules []string) Baseline {
	wasVoter := strings.Contains(strings.Join(rules, ""), fmt.Sprintf("server.%d=", f.Self))
	rule := f.File.QuorumConfig().QuorumRuleText()
	if !wasVoter || slices.Contains(rules, rule) || rule == f.Logged.QuorumConfig().QuorumRuleText() {
		return Baseline{}
	}
	return Baseline{Self: f.Self, Lines: f.Logged}
}

// IgnoredEdits returns the keys of the lines that were edited without effect, because the membership is in the log. Such
// a line differs both from the baseline and from that membership.
func (f Facts) IgnoredEdits() []string {
	if f.SelfManaged || f.Version == 0 || !f.Baseline.IsKnown() {
		return nil
	}
	edited := f.keysThatDiffer(f.Baseline.Lines)
	return slices.DeleteFunc(f.KeysNotInEffect(), func(key string) bool { return !slices.Contains(edited, key) })
}

// DescribeIgnoredGrowth returns a warning if the only member lists other servers, and otherwise "". Its baseline cannot tell
// whether that is an edit: with a single line, the server runs standalone, and records none.
func (f Facts) DescribeIgnoredGrowth() string {
	isOnlyMember := f.Version != 0 && len(f.Logged.Servers) == 1 && f.Logged.Lists(f.Self)
	if f.SelfManaged || !isOnlyMember || len(f.File.Servers) < 2 {
		return ""
	}
	return fmt.Sprintf("server %d is the only member, and its other server.N lines have no effect, because a command or a reconfig has "+
		"stored the membership: to grow, start those servers empty, and run 'troupe ensemble add' for each. Otherwise delete the lines", f.Self)
}

// KeysNotInEffect returns the keys of the lines in which the file differs from the logged membership.
func (f Facts) KeysNotInEffect() []string { return f.keysThatDiffer(f.Logged.CorrectedBy(f.File)) }

// keysThatDiffer compares the file with other lines. It leaves out the server's own address, which always has an
// effect: the server listens there.
func (f Facts) keysThatDiffer(other Membership) (keys []string) {
	ids := slices.Concat(f.File.QuorumConfig().AllServers(), other.QuorumConfig().AllServers())
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		a, inFile := f.File.Server(id)
		b, inOther := other.Server(id)
		hasMoved := id != f.Self && !a.SharesAddress(b)
		if inFile != inOther || a.Role != b.Role || hasMoved {
			keys = append(keys, fmt.Sprint("server.", id))
		}
	}
	if f.File.Groups.String(f.File.Voters()) != other.Groups.String(other.Voters()) {
		keys = append(keys, "group.N or weight.N")
	}
	return keys
}

// ownFile describes this server's file, as far as the baseline tells.
func (v View) ownFile() ConfigFile {
	own := ConfigFile{Server: v.Self, Lines: v.File, Config: v.File.QuorumConfig()}
	isEdited := false
	switch v.Source {
	case FromLog:
		isEdited = len(v.IgnoredEdits()) > 0
		own.WasInEffect = !isEdited
	case FromStoredRules:
		before := v.Baseline.Lines.QuorumConfig().QuorumRuleText()
		own.WasInEffect = before == own.Config.QuorumRuleText()
		isEdited = !own.WasInEffect && before == v.Quorum.QuorumRuleText()
	}
	if isEdited {
		own.EditOf = v.Revision()
	}
	return own
}

// Revision identifies the membership in effect.
func (v View) Revision() string {
	return fmt.Sprintf("%x\n%s", uint64(v.Version), v.Quorum.QuorumRuleText())
}

// IsEdit reports whether a file is certainly newer than the membership in effect, and asks for another.
func (v View) IsEdit(f ConfigFile) bool { return !f.WasInEffect && f.EditOf == v.Revision() }

// NextBaseline returns the baseline of a server that serves. lines are the latest that its file is known to have.
func (v View) NextBaseline(recorded Baseline, lines Membership) Baseline {
	asksForNoChange := v.FileOf(v.Self).WasInEffect
	if v.Source == FromLog {
		now := v.Facts
		now.File = lines
		if recorded.IsKnown() {
			now.Baseline = recorded
		}
		asksForNoChange = len(now.IgnoredEdits()) == 0
	}
	if asksForNoChange {
		return Baseline{Self: v.Self, Lines: lines}
	}
	return recorded
}

// DescribeChangedIDs says which machines have other ids in a server's file than in its baseline, or returns "".
func (b Baseline) DescribeChangedIDs(self wire.ServerID, file Membership) string {
	var changes []string
	if b.IsKnown() && b.Self != self {
		changes = append(changes, fmt.Sprintf("this machine had the id %d, and now has %d", b.Self, self))
	}
	for _, was := range b.Lines.SortedByID() {
		for _, is := range file.Servers {
			if is.ID != self && is.ID != was.ID && is.SharesAddress(was) {
				changes = append(changes, fmt.Sprintf("%s had the id %d, and now has %d", is.FirstQuorumAddress(), was.ID, is.ID))
			}
		}
	}
	if len(changes) == 0 {
		return ""
	}
	// If the former id still belongs to its machine, giving it to this one as well would make a duplicate.
	was, _ := b.Lines.Server(b.Self)
	if is, listed := file.Server(b.Self); listed && b.Self != self && is.SharesAddress(was) && len(changes) == 1 {
		return fmt.Sprintf("this server has the id %d, and the data of server %d: correct myid, unless you have copied the data on purpose", self, b.Self)
	}
	return fmt.Sprintf("server ids have changed (%s). Votes count by id, so the ensemble may lack a quorum: "+
		"give each machine that has data its former id in myid and in the server.N lines, and give new machines unused ids", strings.Join(changes, "; "))
}

// AnnouncedEdit returns the setting for this server's Hello, if its file is an edit.
func (v View) AnnouncedEdit() []peermsg.Setting {
	if !v.IsEdit(v.FileOf(v.Self)) {
		return nil
	}
	return []peermsg.Setting{{Key: peermsg.EditOfKey, Value: v.Revision()}}
}
