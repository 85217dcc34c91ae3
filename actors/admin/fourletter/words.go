package fourletter

import (
	"encoding/binary"
	"fmt"
	"strings"

	"troupe/actors/admin/access"
	"troupe/actors/admin/monitor"
	"troupe/actors/clientconn/audit"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/telemetry/metrics"
)

// needs says which data a four-letter word requires from the tree actor: none, statistics, or session and watch lists.
type needs int

const (
	nothing needs = iota
	treeStats
	lists
	optionalTreeStats // tree statistics if the server serves; the word is answered without them too
)

// word describes a four-letter word. One that needs tree information is refused while the server does not serve
// clients.
type word struct {
	needs  needs
	right  access.Right // the access right that the word requires over HTTP
	answer func(w *Handler, a *answer)
}

// answer accumulates the response to one four-letter word.
type answer struct {
	strings.Builder
	arg  []byte               // the argument of stmk (set trace mask), eight bytes
	tree *responder.TreeStats // nil if the word needs no tree statistics
}

// table lists all four-letter words. A new one also needs an entry in actors/config/keys_fourletter.go, which says whether
// it is whitelisted by default.
var table = map[string]word{
	"ruok": {nothing, access.RightReadMetrics, text("imok")},
	"conf": {nothing, access.RightReadMetrics, (*Handler).conf},
	"dirs": {nothing, access.RightReadMetrics, (*Handler).dirs},
	"envi": {nothing, access.RightReadMetrics, (*Handler).envi},
	"gtmk": {nothing, access.RightReadMetrics, (*Handler).traceMask},
	"stmk": {nothing, access.RightResetStats, (*Handler).setTraceMask},
	"crst": {nothing, access.RightResetStats, (*Handler).resetConnections},
	"srst": {nothing, access.RightResetStats, (*Handler).resetServer},
	"isro": {treeStats, access.RightReadMetrics, (*Handler).isro},
	"srvr": {treeStats, access.RightReadMetrics, (*Handler).srvr},
	"stat": {treeStats, access.RightReadMetrics, (*Handler).stat},
	"cons": {treeStats, access.RightReadMetrics, (*Handler).cons},
	"mntr": {treeStats, access.RightReadMetrics, (*Handler).mntr},
	"hash": {treeStats, access.RightReadMetrics, (*Handler).hash},
	"hlth": {optionalTreeStats, access.RightReadMetrics, (*Handler).hlth},
	"wchs": {treeStats, access.RightReadMetrics, (*Handler).wchs},
	"wchc": {lists, access.RightListPaths, (*Handler).wchc},
	"wchp": {lists, access.RightListPaths, (*Handler).wchp},
	"dump": {lists, access.RightListPaths, (*Handler).dump},

	// ClickHouse Keeper's four-letter words.
	"apiv": {treeStats, access.RightReadMetrics, (*Handler).apiVersion},
	"ftfl": {treeStats, access.RightReadMetrics, (*Handler).featureFlags},
	"csnp": {treeStats, access.RightControl, (*Handler).requestCheckpoint},
	"lgif": {treeStats, access.RightReadMetrics, (*Handler).logInfo},
	"rqld": {nothing, access.RightControl, (*Handler).requestLead},
	"ydld": {nothing, access.RightControl, (*Handler).yieldLead},
}

// Handler answers four-letter words; it is a session.FourLetterWords. Its methods may be
// called from any goroutine.
type Handler struct {
	*monitor.ServerInfo
	Audit func(audit.AdminEvent) // nil without an audit log
}

// New returns the four-letter word handler for a server with the given configuration and metrics.
func New(cfg *config.Config, m *metrics.Registry) *Handler {
	return NewFromServerInfo(monitor.New(cfg, m))
}

// NewFromServerInfo is like New, but shares an existing monitor.ServerInfo.
func NewFromServerInfo(f *monitor.ServerInfo) *Handler { return &Handler{ServerInfo: f} }

// NeedsTreeStats reports whether Answer requires the tree's statistics, or its session and watch lists, for a
// four-letter word. A word that is not whitelisted needs neither.
func (w *Handler) NeedsTreeStats(name string) (wantsStats, wantsLists bool) {
	if !w.IsWhitelisted(name) {
		return false, false
	}
	return TreeStatsNeeded(name)
}

// TreeStatsNeeded reports whether a four-letter word needs the tree's statistics, and its session and watch lists. It
// ignores the whitelist.
func TreeStatsNeeded(name string) (wantsStats, wantsLists bool) {
	n := table[name].needs
	return n == treeStats || n == optionalTreeStats, n == lists
}

// RequiredRight returns the access right that a four-letter word requires; RightReadMetrics for an unknown word.
func RequiredRight(name string) access.Right {
	if w, is := table[name]; is {
		return w.right
	}
	return access.RightReadMetrics
}

// Lookup reports whether a four-letter word exists, and whether it is whitelisted.
func (w *Handler) Lookup(name string) (is, allowed bool) {
	_, is = table[name]
	return is, w.IsWhitelisted(name)
}

// Answer returns the response to a four-letter word. d is nil while the server does not serve clients. The response to
// an unknown word is empty, because ZooKeeper reads such a word as the length of a huge frame, and closes the
// connection.
func (w *Handler) Answer(name string, arg []byte, d *responder.TreeStats) []byte {
	if _, is := table[name]; is && !w.IsWhitelisted(name) {
		return []byte(name + " is not executed because it is not in the whitelist.\n")
	}
	return w.AnswerIgnoringWhitelist(name, arg, d)
}

// AnswerIgnoringWhitelist is like Answer, but also answers words that the whitelist does not allow.
func (w *Handler) AnswerIgnoringWhitelist(name string, arg []byte, d *responder.TreeStats) []byte {
	known, ok := table[name]
	switch {
	case !ok:
		return nil
	case known.needs != nothing && known.needs != optionalTreeStats && (d == nil || w.Mode() == ""): // Mode is "" while this server has no leader
		return []byte(notServingResponse(name))
	}
	a := answer{arg: arg, tree: d}
	known.answer(w, &a)
	return []byte(a.String())
}

// notServingResponse returns ZooKeeper's response to a four-letter word while the server does not serve clients.
func notServingResponse(name string) string {
	switch name {
	case "isro":
		return "null"
	case "hash":
		return monitor.NotServingMessage // ZooKeeper sends this text without a trailing newline
	}
	return monitor.NotServingMessage + "\n"
}

func text(s string) func(*Handler, *answer) {
	return func(_ *Handler, a *answer) { a.WriteString(s) }
}

// setTraceMask answers stmk: it stores the trace mask and echoes it. Troupe only reports the mask, and does not use it.
func (w *Handler) setTraceMask(a *answer) {
	if len(a.arg) != 8 {
		return
	}
	mask := int64(binary.BigEndian.Uint64(a.arg))
	w.TraceMask.Store(mask)
	fmt.Fprint(a, mask)
}

func (w *Handler) traceMask(a *answer) {
	fmt.Fprint(a, w.TraceMask.Load())
}

func (w *Handler) resetConnections(a *answer) {
	w.Metrics.ResetConnections()
	a.WriteString("Connection stats reset.\n")
}

func (w *Handler) resetServer(a *answer) {
	w.Metrics.ResetServer()
	a.WriteString("Server stats reset.\n")
}
