package checks

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"troupe/bench/internal/history"
	"troupe/wire"
)

// journalEntry is a znode that a session has appended to its journal.
type journalEntry struct {
	request  int // the SendOrder of the create or multi
	sequence int
}

// journalWrite is a request that appends an entry, and what the session has learned of it.
type journalWrite struct {
	op       *history.Op
	listedBy *history.Op // the first listing that has its entry
	missedBy *history.Op // the first listing that lacks it, if none had it before
	sequence int         // of its entry, if it is listed
}

// journal follows one session's writes and listings, in the order of their replies.
type journal struct {
	writes   map[int]*journalWrite // by SendOrder
	unlisted []*journalWrite       // the writes since the last listing
	newest   *journalWrite         // the listed write with the highest sequence number
}

// checkJournals looks for writes that were applied twice, late, or out of order. It reports the first of each session.
func checkJournals(e *RunRecord) (found []Violation) {
	bySession := make(map[int][]*history.Op)
	for i := range e.Ops {
		o := &e.Ops[i]
		isListing := o.Kind == history.JournalList && o.Outcome == history.Succeeded
		if isListing || o.Kind == history.JournalCreate || o.Kind == history.JournalMulti {
			bySession[o.Session] = append(bySession[o.Session], o)
		}
	}
	for _, session := range slices.Sorted(maps.Keys(bySession)) {
		if v, isViolated := checkJournal(bySession[session]); isViolated {
			v.Description = fmt.Sprintf("session %d: %s", session, v.Description)
			found = append(found, v)
		}
	}
	return found
}

func checkJournal(ops []*history.Op) (_ Violation, isViolated bool) {
	j := &journal{writes: make(map[int]*journalWrite)}
	for _, o := range ops {
		if o.Kind != history.JournalList {
			w := &journalWrite{op: o}
			j.writes[o.SendOrder] = w
			j.unlisted = append(j.unlisted, w)
			continue
		}
		if v, isViolated := j.addListing(o); isViolated {
			return v, true
		}
		if v, isViolated := j.compareWithReplies(o); isViolated {
			return v, true
		}
	}
	return Violation{}, false
}

// addListing notes the entries of a listing. The session deletes listed entries, so they may be missing later.
func (j *journal) addListing(listing *history.Op) (_ Violation, isViolated bool) {
	var entries []journalEntry
	for name := range strings.FieldsSeq(listing.Result) {
		entry, ok := parseJournalEntry(name)
		if !ok || j.writes[entry.request] == nil {
			return violationf("no request has created the entry %s", name).seenBy(listing), true
		}
		entries = append(entries, entry)
	}
	slices.SortFunc(entries, func(a, b journalEntry) int { return cmp.Compare(a.sequence, b.sequence) })
	for _, entry := range entries {
		w := j.writes[entry.request]
		switch {
		case w.listedBy != nil && w.sequence == entry.sequence:
			continue
		case w.listedBy != nil:
			return violationf("request %d was applied twice, with the sequence numbers %d and %d",
				entry.request, w.sequence, entry.sequence).seenBy(listing, w.op, w.listedBy), true
		case w.missedBy != nil:
			return violationf("request %d was applied late, after its client had found at %v that it was not applied",
				entry.request, w.missedBy.End).seenBy(listing, w.op, w.missedBy), true
		case j.newest != nil && j.newest.op.SendOrder > entry.request:
			return violationf("request %d was applied out of order, after request %d",
				entry.request, j.newest.op.SendOrder).seenBy(listing, w.op, j.newest.op), true
		}
		w.listedBy = listing
		w.sequence = entry.sequence
		j.newest = w
	}
	return Violation{}, false
}

// compareWithReplies checks the writes since the previous listing against a new one.
func (j *journal) compareWithReplies(listing *history.Op) (_ Violation, isViolated bool) {
	var lost *history.Op // an unanswered write that was not applied
	for _, w := range j.unlisted {
		o := w.op
		isApplied := w.listedBy != nil
		_, name := wire.SplitPath(cmp.Or(o.Result, o.Path))
		answered, _ := parseJournalEntry(name)
		switch {
		case o.Outcome == history.Succeeded && !isApplied:
			return violationf("request %d was acknowledged, but its entry is missing", o.SendOrder).seenBy(listing, o), true
		case o.Outcome == history.Succeeded && answered != journalEntry{request: o.SendOrder, sequence: w.sequence}:
			return violationf("request %d was answered with %s, but has the sequence number %d", o.SendOrder, name, w.sequence).seenBy(listing, o), true
		case isApplied && o.Outcome != history.Succeeded && o.Outcome != history.Unknown:
			return violationf("request %d has failed, but was applied", o.SendOrder).seenBy(listing, o), true
		case isApplied && lost != nil && lost.ConnNumber == o.ConnNumber:
			return violationf("request %d was applied, but the earlier request %d was not", o.SendOrder, lost.SendOrder).seenBy(listing, o, lost), true
		case !isApplied:
			w.missedBy = listing
			if o.Outcome == history.Unknown {
				lost = o
			}
		}
	}
	j.unlisted = nil
	return Violation{}, false
}

// parseJournalEntry parses a name such as "17-0000000016".
func parseJournalEntry(name string) (entry journalEntry, ok bool) {
	_, err := fmt.Sscanf(name, "%d-%d", &entry.request, &entry.sequence)
	return entry, err == nil
}
