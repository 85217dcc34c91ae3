package cli

import "strings"

// historySearch is a reverse history search (Ctrl-R). The matching line can be edited like any other.
type historySearch struct {
	active  bool
	query   string
	noMatch bool // no older line matches
}

// prompt returns the prompt that is shown during a search.
func (s historySearch) prompt() string {
	if s.noMatch {
		return "(no line has '" + s.query + "') "
	}
	return "(search '" + s.query + "') "
}

// handleSearchKey handles text or a key during a search. It returns false for a key that ends the search, which the
// caller then handles normally. The caller holds the lock.
func (t *terminal) handleSearchKey(text string, k key) bool {
	switch {
	case !t.search.active && k == keySearch:
		t.recall(0)
		t.search = historySearch{active: true}
	case !t.search.active:
		return false
	case k == keySearch:
		t.searchHistory(t.historyIndex + 1)
	case k == keyBackspace:
		t.search.query = strings.TrimSuffix(t.search.query, lastCharacter(t.search.query))
		t.searchHistory(1)
	case k == keyCancel:
		t.recall(0)
		t.search.active = false
	case k != keyNone:
		t.search.active = false
		return false
	case text != "":
		t.search.query += text
		t.searchHistory(max(t.historyIndex, 1))
	}
	return true
}

// searchHistory searches the history backwards from the given entry number, and shows the first match that differs from the
// current line.
func (t *terminal) searchHistory(entry int) {
	t.search.noMatch = false
	if t.search.query == "" {
		t.recall(0)
		return
	}
	shown := ""
	if entry > t.historyIndex && t.historyIndex > 0 {
		shown = t.history.At(t.historyIndex - 1)
	}
	for ; entry <= t.history.Len(); entry++ {
		if l := t.history.At(entry - 1); l != shown && strings.Contains(l, t.search.query) {
			t.recall(entry)
			return
		}
	}
	t.search.noMatch = true
}
