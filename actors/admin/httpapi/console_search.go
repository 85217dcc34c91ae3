package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"troupe/actors/admin/access"
	"troupe/actors/internal/admin/httpapi/overload"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treesearch"
)

const (
	maxSearchMatches   = 1000
	maxSearchTime      = 10 * time.Minute
	maxSearchTextBytes = 1000
	// maxSearches limits the running searches, separately for anonymous and for authenticated callers.
	maxSearches = 2
	// searchSlotWait lets a search take the slot of the one that its user has just stopped.
	searchSlotWait = 3 * time.Second
	// searchSlice is how long a search runs before it sends its results and pauses.
	searchSlice = 50 * time.Millisecond
)

// searchEvent is a line of a search's response.
type searchEvent struct {
	Match  *treesearch.Match  `json:"match,omitempty"`
	Totals *treesearch.Totals `json:"totals,omitempty"`
	End    string             `json:"end,omitempty"` // only in the last line; see searchEnd
	Error  string             `json:"error,omitempty"`
}

// serveSearch streams the results of a search, until it ends or the browser closes the request. The search is a client with the
// caller's address and identities, so that ACLs, fair queuing and rate limits apply to it.
func (s *consoleService) serveSearch(w http.ResponseWriter, r *http.Request, c access.Caller) {
	search, err := readSearch(io.LimitReader(r.Body, maxRequestBodyBytes))
	if err != nil {
		writeConsoleError(w, http.StatusBadRequest, "", err.Error())
		return
	}
	q := s.authorizeBrowsing(w, r, c)
	if q == nil {
		return
	}
	slots := s.anonymousSearches
	if q.caller.Authenticated {
		slots = s.authenticatedSearches
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
		s.httpServer.RunProtectedFromEviction(r, func() { s.streamSearch(q, search) })
	case <-time.After(searchSlotWait):
		writeConsoleError(w, http.StatusTooManyRequests, "searches", "too many searches are running")
	}
}

func readSearch(body io.Reader) (treesearch.Search, error) {
	var wanted struct{ Path, Text, By string }
	text, err := io.ReadAll(body) // net/http notices a closed connection only after the end of the body
	if err == nil {
		err = json.Unmarshal(text, &wanted)
	}
	search := treesearch.Search{Root: wanted.Path, Limit: maxSearchMatches}
	switch {
	case err != nil:
		return search, err
	case !wire.ValidPath(wanted.Path):
		return search, errInvalidPath
	case wanted.Text == "" || len(wanted.Text) > maxSearchTextBytes:
		return search, fmt.Errorf("the text must have 1 to %d bytes", maxSearchTextBytes)
	}
	switch wanted.By {
	case "name":
		search.Query = treesearch.Query{Name: wanted.Text}
	case "content":
		search.Query = treesearch.Query{Content: wanted.Text}
	case "both":
		search.Query = treesearch.Query{Name: wanted.Text, Content: wanted.Text, Either: true}
	default:
		return search, errors.New(`the field "by" must be name, content or both`)
	}
	search.IgnoreCase = true
	return search, nil
}

// setStreamHeaders begins a response of JSON lines.
func setStreamHeaders(header http.Header) {
	header.Set("Content-Type", "application/x-ndjson")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cache-Control", "no-store")
	header.Set("X-Accel-Buffering", "no") // or nginx holds the results back
}

func (s *consoleService) streamSearch(q *commandRequest, search treesearch.Search) {
	setStreamHeaders(q.out.Header())
	stream := &searchStream{out: q.out, sliceBegan: time.Now()}
	search.OnMatch = func(m treesearch.Match) error { return stream.send(searchEvent{Match: &m}) }
	search.OnProgress = stream.onProgress
	var totals treesearch.Totals
	options := callerSession{ids: q.caller.IDs, timeLimit: maxSearchTime, readOnly: true}
	err := s.withCallerSession(q.Request, options, func(ctx context.Context, conn *client.Conn) (err error) {
		totals, err = search.Run(ctx, conn)
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return errSearchTime
		}
		return err
	})
	last := searchEvent{Totals: &totals, End: searchEnd(totals, err)}
	if last.End == "failed" {
		last.Error = err.Error()
	}
	_ = stream.send(last) // the browser may be gone
}

var errSearchTime = errors.New("the search has reached its time limit")

// searchEnd names the reason why a search has ended.
func searchEnd(totals treesearch.Totals, err error) string {
	switch {
	case totals.Limited:
		return "match_limit"
	case err == nil:
		return "complete"
	case errors.Is(err, errSearchTime):
		return "time_limit"
	case errors.Is(err, wire.NoNode):
		return "missing"
	case errors.Is(err, wire.NoAuth):
		return "unreadable"
	}
	return "failed"
}

// searchStream writes the response of a search.
type searchStream struct {
	out        http.ResponseWriter
	sliceBegan time.Time
}

func (s *searchStream) send(e searchEvent) error {
	overload.SetWriteTimeout(s.out, overload.IOTimeout)
	return json.NewEncoder(s.out).Encode(e)
}

// onProgress ends each slice with a pause of the same length. Fair queuing accounts for the search's requests, but not for
// unpacking and matching, which a real client would do on its own CPU.
func (s *searchStream) onProgress(totals treesearch.Totals) error {
	ran := time.Since(s.sliceBegan)
	if ran < searchSlice {
		return nil
	}
	if err := errors.Join(s.send(searchEvent{Totals: &totals}), http.NewResponseController(s.out).Flush()); err != nil {
		return err
	}
	time.Sleep(min(ran, time.Second))
	s.sliceBegan = time.Now()
	return nil
}
