//go:build integration

package checks

import (
	"fmt"
	"strings"
	"testing"

	"troupe/bench/clients"
	"troupe/bench/internal/history"
)

// addJournal extends the fixture with a session that gives up on requests 2 to 4, and finds that only 2 was applied.
func addJournal(e *RunRecord, _ clients.Tree) {
	write := func(kind history.Kind, request, conn int, outcome history.Outcome, result string) history.Op {
		return history.Op{Session: 95, Kind: kind, Path: fmt.Sprintf("/j/%d-", request), SendOrder: request, ConnNumber: conn,
			Outcome: outcome, Result: result, Error: fmt.Sprint("entry ", request)}
	}
	list := func(label, names string) history.Op {
		return history.Op{Session: 95, Kind: history.JournalList, Path: "/j", Outcome: history.Succeeded, Result: names, Error: label}
	}
	e.Ops = append(e.Ops,
		write(history.JournalCreate, 1, 1, history.Succeeded, "/j/1-0000000008"),
		write(history.JournalMulti, 2, 1, history.Unknown, ""),
		write(history.JournalCreate, 3, 1, history.Unknown, ""),
		write(history.JournalMulti, 4, 1, history.Unknown, ""),
		history.Op{Session: 95, Kind: history.JournalList, Path: "/j", Outcome: history.NotApplied},
		list("first listing", "2-0000000009 1-0000000008"),
		write(history.JournalMulti, 5, 2, history.Succeeded, "/j/5-0000000010"),
		write(history.JournalCreate, 6, 2, history.Unknown, ""),
		write(history.JournalCreate, 7, 3, history.Succeeded, "/j/7-0000000011"),
		list("second listing", "1-0000000008 2-0000000009 5-0000000010 7-0000000011"), // the deletes were lost
		list("third listing", ""))
}

func listing(label, names string) func(*RunRecord) {
	return onOp(label, func(o *history.Op) { o.Result = names })
}

func TestJournals_NameWhatIsWrong(t *testing.T) {
	for _, c := range []struct {
		spoil func(*RunRecord)
		want  string
	}{
		{spoil: listing("first listing", "1-0000000008 2-0000000009 2-0000000010"), want: "request 2 was applied twice"},
		{spoil: listing("third listing", "1-0000000012"), want: "request 1 was applied twice"},
		{spoil: listing("second listing", "3-0000000010 5-0000000011"), want: "request 3 was applied late"},
		{spoil: listing("third listing", "6-0000000012"), want: "request 6 was applied late"},
		{spoil: listing("first listing", "1-0000000008 2-0000000007"), want: "request 1 was applied out of order, after request 2"},
		{spoil: listing("first listing", "1-0000000008 3-0000000009"), want: "request 3 was applied, but the earlier request 2 was not"},
		{spoil: listing("first listing", ""), want: "request 1 was acknowledged, but its entry is missing"},
		{spoil: listing("first listing", "1-0000000007"), want: "request 1 was answered with 1-0000000008"},
		{spoil: listing("first listing", "1-0000000008 9-0000000009"), want: "no request has created the entry 9-"},
		{spoil: listing("first listing", "other"), want: "no request has created the entry other"},
		{spoil: onOp("entry 2", func(o *history.Op) { o.Outcome = history.NotApplied }), want: "request 2 has failed, but was applied"},
	} {
		e := correctRun()
		c.spoil(e)
		if found := checkJournals(e); len(found) != 1 || !strings.Contains(found[0].Description, c.want) {
			t.Errorf("got %+v, want one violation with %q", found, c.want)
		}
	}
}
