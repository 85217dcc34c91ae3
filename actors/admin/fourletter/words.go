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
	answer func(w *Words, a *answer)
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
	"conf": {nothing, access.RightReadMetrics, (*Words).conf},
	"dirs": {nothing, access.RightReadMetrics, (*Words).dirs},
	"envi": {nothing, access.RightReadMetrics, (*Words).envi},
	"gtmk": {nothing, access.RightReadMetrics, (*Words).traceMask},
	"stmk": {nothing, access.Reset, (*Words).setTraceMask},
	"crst": {nothing, access.Reset, (*Words).resetConnections},
	"srst": {nothing, access.Reset, (*Words).resetServer},
	"isro": {treeStats, access.RightReadMetrics, (*Words).isro},
	"srvr": {treeStats, access.RightReadMetrics, (*Words).srvr},
	"stat": {treeStats, access.RightReadMetrics, (*Words).stat},
	"cons": {treeStats, access.RightReadMetrics, (*Words).cons},
	"mntr": {treeStats, access.RightReadMetrics, (*Words).mntr},
	"hash": {treeStats, access.RightReadMetrics, (*Words).hash},
	"hlth": {optionalTreeStats, access.RightReadMetrics, (*Words).hlth},
	"wchs": {treeStats, access.RightReadMetrics, (*Words).wchs},
	"wchc": {lists, access.RightListPaths, (*Words).wchc},
	"wchp": {lists, access.RightListPaths, (*Words).wchp},
	"dump": {lists, access.RightListPaths, (*Words).dump},

	// ClickHouse Keeper's four-letter words.
	"apiv": {treeStats, access.RightReadMetrics, (*Words).apiVersion},
	"ftfl": {treeStats, access.RightReadMetrics, (*Words).featureFlags},
	"csnp": {treeStats, access.RightControl, (*Words).makeSnapshot},
	"lgif": {treeStats, access.RightReadMetrics, (*Words).logInfo},
	"rqld": {nothing, access.RightControl, (*Words).requestLead},
	"ydld": {nothing, access.RightControl, (*Words).yieldLead},
}

// Words answers four-letter words; it is a session.FourLetterWords. Its methods may be
// called from any goroutine.
type Words struct {
	*monitor.ServerInfo
	Audit func(audit.AdminEvent) // nil without an audit log
}

// New returns the four-letter word handler for a server with the given configuration and metrics.
func New(cfg *config.Config, m *metrics.Registry) *Words {
	return NewFromServerInfo(monitor.New(cfg, m))
}

// NewFromServerInfo is like New, but shares an existing monitor.ServerInfo.
func NewFromServerInfo(f *monitor.ServerInfo) *Words { return &Words{ServerInfo: f} }

// NeedsTreeStats reports whether Answer requires the tree's statistics, or its session and watch lists, for a
// four-letter word. A word that is not whitelisted needs neither.
func (w *Words) NeedsTreeStats(name string) (wantsStats, wantsLists bool) {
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
func (w *Words) Lookup(name string) (is, allowed bool) {
	_, is = table[name]
	return is, w.IsWhitelisted(name)
}

// Answer returns the response to a four-letter word. d is nil while the server does not serve clients. The response to
// an unknown word is empty, because ZooKeeper reads such a word as the length of a huge frame, and closes the
// connection.
func (w *Words) Answer(name string, arg []byte, d *responder.TreeStats) []byte {
	if _, is := table[name]; is && !w.IsWhitelisted(name) {
		return []byte(name + " is not executed because it is not in the whitelist.\n")
	}
	return w.AnswerIgnoringWhitelist(name, arg, d)
}

// AnswerIgnoringWhitelist is like Answer, but also answers words that the whitelist does not allow.
func (w *Words) AnswerIgnoringWhitelist(name string, arg []byte, d *responder.TreeStats) []byte {
	known, ok := table[name]
	switch {
	case !ok:
		return nil
	case known.needs != nothing && known.needs != optionalTreeStats && (d == nil || w.Mode() == ""): // Mode is "" while this server has no leader
		return []byte(refusal(name))
	}
	a := answer{arg: arg, tree: d}
	known.answer(w, &a)
	return []byte(a.String())
}

// refusal returns ZooKeeper's response to a four-letter word while the server does not serve clients.
func refusal(name string) string {
	switch name {
	case "isro":
		return "null"
	case "hash":
		return monitor.NotServing // ZooKeeper sends this text without a trailing newline
	}
	return monitor.NotServing + "\n"
}

func text(s string) func(*Words, *answer) {
	return func(_ *Words, a *answer) { a.WriteString(s) }
}

// setTraceMask answers stmk: it stores the trace mask and echoes it. Troupe only reports the mask, and does not use it.
func (w *Words) setTraceMask(a *answer) {
	if len(a.arg) != 8 {
		return
	}
	mask := int64(binary.BigEndian.Uint64(a.arg))
	w.TraceMask.Store(mask)
	fmt.Fprint(a, mask)
}

func (w *Words) traceMask(a *answer) {
	fmt.Fprint(a, w.TraceMask.Load())
}

func (w *Words) resetConnections(a *answer) {
	w.Metrics.ResetConnections()
	a.WriteString("Connection stats reset.\n")
}

func (w *Words) resetServer(a *answer) {
	w.Metrics.ResetServer()
	a.WriteString("Server stats reset.\n")
}
