// Package console serves the web console: pages for the ensemble, sessions, the tree, load, actors and events. The files are
// embedded in the binary, and get their data from the admin server's commands.
//
//	index.html -> console.js -> ensemble.js, sessions.js, tree.js, load.js, actors.js, events.js -> feed.js -> requests.js
//
// A page gets all that it shows from feeds, which date an answer that is not current, and drop it when the login changes.
// requests.js binds each request to the login that the page shows.
//
// The Tree page (tree.js) has a model (tree_model.js), two panes (tree_view.js, znode_pane.js), and its own routes below
// /console (tree_api.js); subtree_dialog.js drives the changes of whole subtrees. '.ci/run scripts' checks the types
// and the style of every script without the mark @ts-nocheck.
//
// Scripts insert clients' data only as text. The Content-Security-Policy makes the browser refuse markup from scripts,
// and all content from other origins.
package console

import (
	"bytes"
	"embed"
	"html"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
)

// Path is the path of the console.
const Path = "/console"

// contentSecurityPolicy is the Content-Security-Policy: same-origin files and requests only.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"

//go:embed *.html *.css *.js *.svg
var staticFiles embed.FS

var contentTypes = map[string]string{
	".html": "text/html; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".svg":  "image/svg+xml",
}

// New returns the handler for Path and all paths below it. commandURL is the path of the commands on the same server.
func New(commandURL string) http.Handler {
	files, err := staticFiles.ReadDir(".")
	if err != nil {
		panic(err) // unreachable: the files are embedded
	}
	pages := make(map[string][]byte, len(files))
	for _, f := range files {
		pages[f.Name()], err = staticFiles.ReadFile(f.Name())
		if err != nil {
			panic(err)
		}
	}
	commands := html.EscapeString(".." + (&url.URL{Path: commandURL}).EscapedPath()) // relative, since a proxy may add a path prefix
	pages[""] = bytes.ReplaceAll(pages["index.html"], []byte("../commands"), []byte(commands))
	delete(pages, "index.html")
	return handler(pages)
}

// handler maps file names to their content; "" is the index page.
type handler map[string][]byte

// ServeHTTP implements http.Handler.
func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		header.Set("Allow", http.MethodGet)
		http.Error(w, "the console answers GET requests only", http.StatusMethodNotAllowed)
		return
	}
	if r.URL.Path == Path {
		header.Set("Location", strings.TrimPrefix(Path, "/")+"/")
		w.WriteHeader(http.StatusFound)
		return
	}
	name := strings.TrimPrefix(r.URL.Path, Path+"/")
	body, there := h[name]
	if !there {
		http.NotFound(w, r)
		return
	}
	kind := contentTypes[path.Ext(name)]
	if name == "" {
		kind = contentTypes[".html"]
	}
	header.Set("Content-Type", kind)
	header.Set("Content-Length", strconv.Itoa(len(body)))
	header.Set("Content-Security-Policy", contentSecurityPolicy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("Cross-Origin-Resource-Policy", "same-origin")
	header.Set("Cache-Control", "no-cache") // the files change with an upgrade, so browsers must revalidate
	_, _ = w.Write(body)                    // the client may be gone
}
