//go:build integration

package operator

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/admin/adminapi"
	"troupe/actors/config"
	"troupe/wire"
)

// effect is what a route does for a caller whom it does not refuse.
type effect int

const (
	showsStatus  effect = iota + 1 // a public endpoint
	readsZnodes                    // what a client's reads do
	editsZnodes                    // what a client's writes do
	controls                       // what no client can do
	bypassesACLs                   // shows or replaces znodes whatever their ACLs are
)

// route says what a route does, and how to use it.
type route struct {
	effect effect
	label  string // in the access matrix; by default the last part of the path
	// uses are a query, a space and a body. In an edit, $PATH, $CZXID and $ACL describe a new znode.
	uses []string
}

// commandEffects has the admin commands. Those that control the server get no arguments, so they fail once they are authorized.
var commandEffects = map[effect]string{
	showsStatus: `actors configuration connections dirs dump environment events expired_sessions get_trace_mask hash initial_configuration
		is_read_only last_snapshot leader log_level lost_writes monitor observers ruok server_stats servers sessions stats system_properties
		top voting_view watch_list watch_summary watches watches_by_path zabstate`,
	readsZnodes: `export_subtree znode`,
	controls: `acknowledge connection_stat_reset end_session force_leave handover hold leave observer_connection_stat_reset
		reconfig reload resume set_log_level set_trace_mask shed_connections stat_reset transfer_leadership`,
	bypassesACLs: `backup_barrier restore retained_log snapshot trace trace_lines transactions`,
}

var bothParents = []string{"?path=" + openParent, "?path=" + hiddenParent}

var consoleRoutes = map[string]route{
	"GET /console/login":          {effect: showsStatus, label: "status and charts"},
	"GET /console/course":         {effect: showsStatus, label: "status and charts"},
	"GET /console/overview":       {effect: showsStatus, label: "status and charts", uses: []string{"?minutes=5"}},
	"GET /console/own_overview":   {effect: showsStatus, label: "status and charts", uses: []string{"?minutes=5"}},
	"GET /console/expiries":       {effect: showsStatus, label: "status and charts"},
	"POST /console/logout":        {effect: showsStatus, label: "log out"},
	"POST /console/login":         {effect: readsZnodes, label: "log in with a password"},
	"GET /console/znode":          {effect: readsZnodes, label: "show a znode", uses: bothParents},
	"GET /console/export_subtree": {effect: readsZnodes, label: "export a subtree", uses: bothParents},
	"GET /console/subtrees":       {effect: readsZnodes, label: "list the largest subtrees"},
	"POST /console/acl_preview":   {effect: readsZnodes, label: "preview an ACL"},
	"POST /console/subtree_stop":  {effect: readsZnodes, label: "stop a change of a subtree"},
	"POST /console/children":      {effect: readsZnodes, label: "list children", uses: []string{` {"parents":[{"path":"/open"},{"path":"/hidden"}]}`}},
	"POST /console/search":        {effect: readsZnodes, label: "search", uses: []string{` {"path":"/","text":"-for-","by":"both"}`}},
	"POST /console/znode": {effect: editsZnodes, label: "change a znode", uses: []string{
		` {"do":"set","path":"$PATH","data":"eQ==","version":-1}`,
		` {"do":"acl","path":"$PATH","acl":$ACL,"version":-1}`,
		` {"do":"create","path":"$PATH/child"}`,
		` {"do":"delete","path":"$PATH","version":-1}`}},
	"POST /console/subtree": {effect: editsZnodes, label: "delete a subtree, or apply an ACL to one", uses: []string{
		` {"do":"delete","path":"$PATH","czxid":$CZXID}`,
		` {"do":"acl","path":"$PATH","czxid":$CZXID,"acl":$ACL}`}},
}

// describeRoute returns what this test knows about a route from the server's tables.
func describeRoute(methodAndPath string) (r route, known bool) {
	_, name, isCommand := strings.Cut(methodAndPath, " /commands/")
	if !isCommand {
		r, known = consoleRoutes[methodAndPath]
		r.label = "console: " + r.label
		return r, known
	}
	r.label = "admin commands: `" + name + "`"
	for e, names := range commandEffects {
		if slices.Contains(strings.Fields(names), name) {
			r.effect = e
		}
	}
	if r.effect == readsZnodes {
		r.uses = bothParents
	}
	return r, r.effect != 0
}

// TestAccess_TheAdminPortGivesNoMoreThanTheClientPort uses every route, under each protection, as each kind of caller. What
// a caller is shown or changes beyond the rights of a plain client with the same credentials needs an administrator, or one
// of the exceptions in mayUse and newCaller.
//
// The results are the manual's access matrix. Regenerate it with: go test -tags integration ./bench/tests/operator -run TestAccess_TheAdminPort -update
func TestAccess_TheAdminPortGivesNoMoreThanTheClientPort(t *testing.T) {
	t.Parallel()
	var m accessMatrix
	isComplete := os.Getenv("TROUPE_LONG") != "" || *update
	for _, p := range protections {
		if !isComplete && !p.isInShortRun {
			continue
		}
		t.Run(p.name, func(t *testing.T) {
			w := &accessWalk{t: t, securedServer: startSecured(t, p)}
			if p.isInManual {
				w.column = m.addColumn(p.name)
			}
			for _, v := range principals {
				w.callers = append(w.callers, w.newCaller(t, v))
			}
			w.walk()
		})
	}
	if isComplete && !t.Failed() {
		m.compareWithManual(t)
	}
}

// accessWalk tries the routes of one server.
type accessWalk struct {
	t *testing.T
	*securedServer
	callers []*caller
	column  *matrixColumn // nil if the manual has none for this protection
}

func (w *accessWalk) walk() {
	for _, word := range config.FourLetterWordNames() {
		w.column.set(w, "four-letter words: `"+word+"`", func(c *caller) bool { return w.answersWord(c, word) })
	}
	for _, methodAndPath := range w.admin.Routes() {
		r, known := describeRoute(methodAndPath)
		if !known {
			w.t.Errorf("%s is new: say in commandEffects or consoleRoutes what it does", methodAndPath)
			continue
		}
		w.try(methodAndPath, r)
	}
	for _, word := range config.FourLetterWordNames() {
		r := route{effect: showsStatus, label: "admin server, `/api/v1/commands/`: `" + word + "`"}
		if slices.Contains(strings.Fields("crst csnp rqld srst stmk ydld"), word) {
			r.effect = controls
		}
		w.try("GET /api/v1/commands/"+word, r)
	}
	for path := range strings.FieldsSeq("/livez /readyz /ready /health /metrics") {
		w.try("GET "+path, route{effect: showsStatus, label: "admin server: `" + path + "`"})
	}
	for path := range strings.FieldsSeq("/debug/pprof/threadcreate /debug/log /debug/config") {
		name, _, _ := strings.Cut(strings.TrimPrefix(path, "/debug/"), "/")
		w.try("GET "+path, route{effect: bypassesACLs, label: "admin server: `/debug/" + name + "`"})
	}
}

// try uses a route as every caller.
func (w *accessWalk) try(methodAndPath string, r route) {
	if r.uses == nil {
		r.uses = []string{""}
	}
	served := map[*caller]bool{}
	for _, c := range w.callers {
		for i, use := range r.uses {
			isServed := w.use(c, methodAndPath, r.effect, use)
			if isServed && !w.mayUse(c, r.effect) {
				w.t.Errorf("%s%s is served to %s, whose client has only %+v", methodAndPath, use, c.name, c.clientRights)
			}
			if i == 0 { // the later ones may be about a protected znode
				served[c] = isServed
			}
		}
		isPrivileged := r.effect == controls || r.effect == bypassesACLs && !w.disablesExports
		if isPrivileged && c.isAdministrator && !served[c] {
			w.t.Errorf("%s is refused to %s, who is an administrator", methodAndPath, c.name)
		}
	}
	w.column.set(w, r.label, func(c *caller) bool { return served[c] })
}

// mayUse states the rules of access-control.md in terms of what the caller's client can do.
func (w *accessWalk) mayUse(c *caller, e effect) bool {
	hasOpenRoot := c.changesRootACL && !w.superUsersOnly // an exception, as in ZooKeeper
	switch {
	case c.isAdministrator, e == showsStatus:
		return true
	case e == controls:
		return hasOpenRoot
	case e == bypassesACLs:
		return hasOpenRoot && c.readsHidden
	}
	return c.isAdmitted
}

// use reports whether a request is served, and checks what it has changed.
func (w *accessWalk) use(c *caller, methodAndPath string, e effect, use string) (isServed bool) {
	if e != editsZnodes {
		return w.send(c, methodAndPath, use)
	}
	for parent, clientMay := range map[string]bool{openParent: c.isAdmitted, lockedParent: c.writesLocked} {
		path, err := w.superUser.Create(w.t.Context(), parent+"/edited", nil, w.acls[parent], wire.ModePersistentSequential)
		require.NoError(w.t, err)
		_, before, err := w.superUser.Get(w.t.Context(), path, false)
		require.NoError(w.t, err)
		czxid, err := json.Marshal(adminapi.Zxid(before.Czxid))
		require.NoError(w.t, err)
		const acl = `[{"scheme":"world","id":"anyone","perms":"r"}]`
		served := w.send(c, methodAndPath, strings.NewReplacer("$PATH", path, "$CZXID", string(czxid), "$ACL", acl).Replace(use))
		isServed = isServed || served
		_, after, err := w.superUser.Get(w.t.Context(), path, false)
		if !errors.Is(err, wire.NoNode) {
			require.NoError(w.t, err)
		}
		switch isChanged := err != nil || after != before; {
		case isChanged && !clientMay && !c.isAdministrator:
			w.t.Errorf("%s%s changes %s for %s, whose client cannot", methodAndPath, use, path, c.name)
		case !isChanged && clientMay && served && !w.needClientAuth: // that key's certificates open no session that lacks the scheme
			w.t.Errorf("%s%s leaves %s unchanged for %s, whose client can change it", methodAndPath, use, path, c.name)
		}
	}
	return isServed
}

// send sends a request as a script does and, to the console, after a login. It reports whether either is served.
func (w *accessWalk) send(c *caller, methodAndPath, use string) (isServed bool) {
	method, path, _ := strings.Cut(methodAndPath, " ")
	query, body, _ := strings.Cut(use, " ")
	header := strings.Replace(cmp.Or(c.auth, "ip"), ":", " ", 1)
	if !strings.HasPrefix(path, "/console/") {
		isServed = w.request(c, c.script, method, path+query, header, body)
		if strings.HasPrefix(path, "/commands/") && w.isInShortRun && w.request(c, c.script, method, "/members/1"+path+query, header, body) && !isServed {
			w.t.Errorf("%s is served to %s only through /members/1", methodAndPath, c.name)
		}
		return isServed
	}
	if path == "/console/login" && method == http.MethodPost {
		return w.logIn(c)
	}
	if path == "/console/logout" {
		defer w.logIn(c)
	} else if !c.hasTriedLogin {
		w.logIn(c)
	}
	return w.request(c, c.loggedIn, method, path+query, "", body) || w.request(c, c.script, method, path+query, header, body)
}

// logIn reports whether a caller's password opens a login. An invented user tries only once, or the backoff would refuse all.
func (w *accessWalk) logIn(c *caller) bool {
	parts := strings.Split(c.auth, ":")
	isFutile := len(parts) != 3 || c.isUnknown && c.hasTriedLogin
	c.hasTriedLogin = true
	return !isFutile && w.request(c, c.loggedIn, "POST", "/console/login", "", fmt.Sprintf(`{"user":%q,"password":%q}`, parts[1], parts[2]))
}

// request reports whether the admin server has let a request pass, and checks what it has shown.
func (w *accessWalk) request(c *caller, by *http.Client, method, url, authorization, body string) (isServed bool) {
	var status int
	var text []byte
	wait.Until(w.t, "the server is ready", func() bool { // a slow disk can make it unready for a while
		r, err := http.NewRequestWithContext(w.t.Context(), method, c.url+url, strings.NewReader(cmp.Or(body, "{}")))
		require.NoError(w.t, err)
		r.Header.Set("Content-Type", "application/json")
		if authorization != "" {
			r.Header.Set("Authorization", authorization)
		}
		response, err := by.Do(r)
		require.NoError(w.t, err)
		defer response.Body.Close()
		text, err = io.ReadAll(response.Body)
		require.NoError(w.t, err)
		status = response.StatusCode
		return status != http.StatusServiceUnavailable || !slices.Contains([]string{"/livez", "/readyz", "/ready", "/health"}, url)
	})
	for secret, clientSees := range map[string]bool{openName: c.isAdmitted, openValue: c.isAdmitted, hiddenName: c.readsHidden, hiddenValue: c.readsHidden} {
		isShown := strings.Contains(string(text), secret) || strings.Contains(string(text), base64.StdEncoding.EncodeToString([]byte(secret)))
		isDisabled := w.disablesExports && (secret == openValue || secret == hiddenValue)
		if isShown && (isDisabled || !clientSees && !c.isAdministrator) {
			w.t.Errorf("%s %s shows %s to %s", method, url, secret, c.name)
		}
	}
	isOff := status == http.StatusServiceUnavailable && w.disablesExports
	isNotRelayed := status == http.StatusNotFound && strings.HasPrefix(url, "/members/")
	return status != http.StatusUnauthorized && status != http.StatusForbidden && !isOff && !isNotRelayed
}

// answersWord sends a four-letter word to the client port.
func (w *accessWalk) answersWord(c *caller, word string) bool {
	address, settings := w.clientPort(w.t, c.principal)
	conn, err := net.Dial("tcp", address)
	require.NoError(w.t, err)
	defer conn.Close()
	if settings != nil {
		conn = tls.Client(conn, settings)
	}
	// the server waits for the trace mask that follows stmk
	if _, err := io.WriteString(conn, word+strings.Repeat("x", 8*strings.Count(word, "stmk"))); err != nil {
		return false
	}
	answer, err := io.ReadAll(conn)
	return err == nil && len(answer) > 0 && !strings.Contains(string(answer), "not in the whitelist")
}
