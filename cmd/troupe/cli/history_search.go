package cli

import "strings"

// search is a reverse history search (Ctrl-R). The matching line can be edited like any other.
type search struct {
	on     bool
	wanted string
	missed bool // no older line matches
}

// prompt returns the prompt that is shown during a search.
func (s search) prompt() string {
	if s.missed {
		return "(no line has '" + s.wanted + "') "
	}
	return "(search '" + s.wanted + "') "
}

// handleSearchKey handles text or a key during a search. It returns false for a key that ends the search, which the
// caller then handles normally. The caller holds the lock.
func (t *terminal) handleSearchKey(text string, k key) bool {
	switch {
	case !t.search.on && k == keySearch:
		t.recall(0)
		t.search = search{on: true}
	case !t.search.on:
		return false
	case k == keySearch:
		t.find(t.entry + 1)
	case k == keyBackspace:
		t.search.wanted = strings.TrimSuffix(t.search.wanted, lastCharacter(t.search.wanted))
		t.find(1)
	case k == keyCancel:
		t.recall(0)
		t.search.on = false
	case k != keyNone:
		t.search.on = false
		return false
	case text != "":
		t.search.wanted += text
		t.find(max(t.entry, 1))
	}
	return true
}

// find searches the history backwards from the given entry number, and shows the first match that differs from the
// current line.
func (t *terminal) find(entry int) {
	t.search.missed = false
	if t.search.wanted == "" {
		t.recall(0)
		return
	}
	shown := ""
	if entry > t.entry && t.entry > 0 {
		shown = t.history.At(t.entry - 1)
	}
	for ; entry <= t.history.Len(); entry++ {
		if l := t.history.At(entry - 1); l != shown && strings.Contains(l, t.search.wanted) {
			t.recall(entry)
			return
		}
	}
	t.search.missed = true
}
