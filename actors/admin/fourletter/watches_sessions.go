package fourletter

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

func (w *Handler) wchs(a *response) {
	fmt.Fprintf(a, "%d connections watching %d paths\nTotal watches:%d\n", a.tree.Watchers, a.tree.WatchedPaths, a.tree.Watches)
}

func (w *Handler) wchc(a *response) {
	reserveForPaths(a, a.tree.WatchesBySession)
	for _, id := range sortedKeys(a.tree.WatchesBySession) {
		fmt.Fprintln(a, id)
		writeIndentedList(a, a.tree.WatchesBySession[id])
	}
	a.WriteByte('\n')
}

func (w *Handler) wchp(a *response) {
	size := 1
	for path, sessions := range a.tree.WatchesByPath {
		size += len(path) + 1 + len(sessions)*sessionLineBytes
	}
	a.Grow(size)
	for _, path := range sortedKeys(a.tree.WatchesByPath) {
		fmt.Fprintln(a, path)
		writeIndentedList(a, a.tree.WatchesByPath[path])
	}
	a.WriteByte('\n')
}

const sessionLineBytes = len("\t0x0123456789abcdef\n")

// reserveForPaths makes room for a list at once. To grow a buffer of 100 MB is a copy that Go cannot preempt, so a
// garbage collection that begins meanwhile stops the whole server.
func reserveForPaths(a *response, bySession map[wire.SessionID][]string) {
	size := 1
	for _, paths := range bySession {
		size += sessionLineBytes
		for _, path := range paths {
			size += len(path) + 2
		}
	}
	a.Grow(size)
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K {
	keys := slices.AppendSeq(make([]K, 0, len(m)), maps.Keys(m))
	slices.Sort(keys)
	return keys
}

// writeIndentedList writes the elements of a list on one indented line each, sorted and without duplicates.
func writeIndentedList[T wire.SessionID | string](a *response, list []T) {
	if len(list) > 1 {
		list = slices.Clone(list) // other answers share it
		slices.Sort(list)
	}
	for _, v := range slices.Compact(list) {
		fmt.Fprintf(a, "\t%v\n", v)
	}
}

func (w *Handler) dump(a *response) {
	a.WriteString("SessionTracker dump:\n")
	w.sessions(a)
	fmt.Fprintf(a, "ephemeral nodes dump:\nSessions with Ephemerals (%d):\n", len(a.tree.SessionEphemerals))
	reserveForPaths(a, a.tree.SessionEphemerals)
	for _, id := range sortedKeys(a.tree.SessionEphemerals) {
		fmt.Fprintf(a, "%v:\n", id)
		writeIndentedList(a, a.tree.SessionEphemerals[id])
	}
	a.WriteString("Connections dump:\n")
	ends := make(map[*metrics.Connection]int64)
	for _, c := range w.Metrics.Connections() {
		ends[c] = w.connExpiry(c)
	}
	expirySets(w, a, "Connections", ends, func(c, other *metrics.Connection) int {
		return cmp.Compare(c.Client().String(), other.Client().String())
	},
		func(c *metrics.Connection) string {
			return fmt.Sprintf("ip: /%v sessionId: %v", c.Client(), wire.SessionID(c.Session.Load()))
		})
}

// sessions lists all sessions. A leader and a standalone server list them by the time at which they expire if
// their clients stay silent. Other servers know that time only for their local sessions, and list the rest with
// their timeouts.
func (w *Handler) sessions(a *response) {
	what := "Session"
	if a.tree.LocalSessionExpiry != nil {
		expirySets(w, a, "Local Session", a.tree.LocalSessionExpiry, cmp.Compare[wire.SessionID], wire.SessionID.String)
		what = "Global Session"
	}
	if a.tree.SessionExpiry != nil {
		expirySets(w, a, what, a.tree.SessionExpiry, cmp.Compare[wire.SessionID], wire.SessionID.String)
		return
	}
	fmt.Fprintf(a, "Global Sessions(%d):\n", len(a.tree.SessionTimeouts))
	for _, id := range slices.Sorted(maps.Keys(a.tree.SessionTimeouts)) {
		fmt.Fprintf(a, "%v\t%dms\n", id, a.tree.SessionTimeouts[id])
	}
}

// expirySets writes sessions or connections for dump, grouped by the tick at which they expire. The map gives the
// expiry time of each, in Unix milliseconds.
func expirySets[T comparable](w *Handler, a *response, what string, ends map[T]int64, order func(one, other T) int, show func(T) string) {
	at := make(map[int64][]T)
	for one, end := range ends {
		end = w.Config.NextTick(end)
		at[end] = append(at[end], one)
	}
	fmt.Fprintf(a, "%s Sets (%d)/(%d):\n", what, len(at), len(ends))
	for _, end := range slices.Sorted(maps.Keys(at)) {
		date := time.UnixMilli(end).In(w.Now().Location()).Format("Mon Jan 02 15:04:05 MST 2006")
		fmt.Fprintf(a, "%d expire at %s:\n", len(at[end]), date)
		slices.SortFunc(at[end], order)
		for _, one := range at[end] {
			fmt.Fprintf(a, "\t%s\n", show(one))
		}
	}
}

// connExpiry returns when a connection times out if its client stays silent, in Unix milliseconds.
func (w *Handler) connExpiry(c *metrics.Connection) int64 {
	heard, timeout := c.Established.UnixMilli(), w.Config.SessionlessTimeout.Milliseconds()
	if c.Session.Load() != 0 {
		heard, timeout = max(heard, c.LastReply.Load()), int64(c.Timeout.Load())
	}
	return heard + timeout
}
