package fourletter

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"troupe/actors/admin/access"
	"troupe/actors/admin/monitor"
	"troupe/actors/clientconn/audit"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
)

// treeDataNeeded says which data a four-letter word requires from the tree actor: none, statistics, or session and watch lists.
type treeDataNeeded int

const (
	needsNothing treeDataNeeded = iota
	needsTreeStats
	needsSessions
	needsWatchesBySession
	needsWatchesByPath
	optionalTreeStats // tree statistics if the server serves; the word is answered without them too
)

// wordSpec describes a four-letter word. One that needs tree information is refused while the server does not serve
// clients.
type wordSpec struct {
	needs         treeDataNeeded
	requiredRight access.Right // the access right that the word requires over HTTP
	respond       func(w *Handler, a *response)
}

// response accumulates the response to one four-letter word.
type response struct {
	bytes.Buffer
	arg  []byte               // the argument of stmk (set trace mask), eight bytes
	tree *responder.TreeStats // nil if the word needs no tree statistics
}

// wordSpecs lists all four-letter words. A new one also needs an entry in actors/config/keys_fourletter.go, which says whether
// it is whitelisted by default.
var wordSpecs = map[string]wordSpec{
	"ruok": {needsNothing, access.RightReadMetrics, text("imok")},
	"conf": {needsNothing, access.RightReadMetrics, (*Handler).conf},
	"dirs": {needsNothing, access.RightReadMetrics, (*Handler).dirs},
	"envi": {needsNothing, access.RightReadMetrics, (*Handler).envi},
	"gtmk": {needsNothing, access.RightReadMetrics, (*Handler).traceMask},
	"stmk": {needsNothing, access.RightResetStats, (*Handler).setTraceMask},
	"crst": {needsNothing, access.RightResetStats, (*Handler).resetConnections},
	"srst": {needsNothing, access.RightResetStats, (*Handler).resetServer},
	"isro": {needsTreeStats, access.RightReadMetrics, (*Handler).isro},
	"srvr": {needsTreeStats, access.RightReadMetrics, (*Handler).srvr},
	"stat": {needsTreeStats, access.RightReadMetrics, (*Handler).stat},
	"cons": {needsTreeStats, access.RightReadMetrics, (*Handler).cons},
	"mntr": {needsTreeStats, access.RightReadMetrics, (*Handler).mntr},
	"hash": {needsTreeStats, access.RightReadMetrics, (*Handler).hash},
	"hlth": {optionalTreeStats, access.RightReadMetrics, (*Handler).hlth},
	"wchs": {needsTreeStats, access.RightReadMetrics, (*Handler).wchs},
	"wchc": {needsWatchesBySession, access.RightListPaths, (*Handler).wchc},
	"wchp": {needsWatchesByPath, access.RightListPaths, (*Handler).wchp},
	"dump": {needsSessions, access.RightListPaths, (*Handler).dump},

	// ClickHouse Keeper's four-letter words.
	"apiv": {needsTreeStats, access.RightReadMetrics, (*Handler).apiVersion},
	"ftfl": {needsTreeStats, access.RightReadMetrics, (*Handler).featureFlags},
	"csnp": {needsTreeStats, access.RightControl, (*Handler).requestCheckpoint},
	"lgif": {needsTreeStats, access.RightReadMetrics, (*Handler).logInfo},
	"rqld": {needsNothing, access.RightControl, (*Handler).requestLead},
	"ydld": {needsNothing, access.RightControl, (*Handler).yieldLeadership},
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

// NeedsTreeStats reports whether Answer requires the tree's statistics, and which of its lists, for a
// four-letter word. A word that is not whitelisted needs neither.
func (w *Handler) NeedsTreeStats(name string) (wantsStats bool, lists responder.Lists) {
	if !w.IsWhitelisted(name) {
		return false, 0
	}
	return TreeStatsNeeded(name)
}

// TreeStatsNeeded reports whether a four-letter word needs the tree's statistics, and which of its lists. It
// ignores the whitelist.
func TreeStatsNeeded(name string) (wantsStats bool, lists responder.Lists) {
	n := wordSpecs[name].needs
	switch n {
	case needsSessions:
		lists = responder.ListSessions
	case needsWatchesBySession:
		lists = responder.ListWatchesBySession
	case needsWatchesByPath:
		lists = responder.ListWatchesByPath
	}
	return n != needsNothing, lists
}

// RequiredRight returns the access right that a four-letter word requires; RightReadMetrics for an unknown word.
func RequiredRight(name string) access.Right {
	if w, is := wordSpecs[name]; is {
		return w.requiredRight
	}
	return access.RightReadMetrics
}

// Lookup reports whether a four-letter word exists, and whether it is whitelisted.
func (w *Handler) Lookup(name string) (is, allowed bool) {
	_, is = wordSpecs[name]
	return is, w.IsWhitelisted(name)
}

// Answer returns the response to a four-letter word. d is nil while the server does not serve clients. The response to
// an unknown word is empty, because ZooKeeper reads such a word as the length of a huge frame, and closes the
// connection.
func (w *Handler) Answer(name string, arg []byte, d *responder.TreeStats) []byte {
	if _, is := wordSpecs[name]; is && !w.IsWhitelisted(name) {
		return []byte(name + " is not executed because it is not in the whitelist.\n")
	}
	return w.AnswerIgnoringWhitelist(name, arg, d)
}

// AnswerIgnoringWhitelist is like Answer, but also answers words that the whitelist does not allow.
func (w *Handler) AnswerIgnoringWhitelist(name string, arg []byte, d *responder.TreeStats) []byte {
	known, ok := wordSpecs[name]
	switch {
	case !ok:
		return nil
	case known.needs != needsNothing && known.needs != optionalTreeStats && (d == nil || w.Mode() == state.RoleNone): // Mode is "" while this server has no leader
		return []byte(notServingResponse(name))
	}
	a := response{arg: arg, tree: d}
	known.respond(w, &a)
	return a.Bytes()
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

func text(s string) func(*Handler, *response) {
	return func(_ *Handler, a *response) { a.WriteString(s) }
}

// setTraceMask answers stmk: it stores the trace mask and echoes it. Troupe only reports the mask, and does not use it.
func (w *Handler) setTraceMask(a *response) {
	if len(a.arg) != 8 {
		return
	}
	mask := int64(binary.BigEndian.Uint64(a.arg))
	w.TraceMask.Store(mask)
	fmt.Fprint(a, mask)
}

func (w *Handler) traceMask(a *response) {
	fmt.Fprint(a, w.TraceMask.Load())
}

func (w *Handler) resetConnections(a *response) {
	w.Metrics.ResetConnections()
	a.WriteString("Connection stats reset.\n")
}

func (w *Handler) resetServer(a *response) {
	w.Metrics.ResetServer()
	a.WriteString("Server stats reset.\n")
}
