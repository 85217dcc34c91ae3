package httpapi

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"troupe/actors/data/tree/responder"
)

// slowTree takes a second for each question.
type slowTree struct{ *fakeServer }

func (s slowTree) Inspect(m *responder.Inspect, within time.Duration) (*responder.InspectResult, error) {
	time.Sleep(time.Second)
	return s.fakeServer.Inspect(m, within)
}

func TestExport_FailsInsteadOfReturningAPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newProtectedServer(t)
		f.options.Info.SetServer(slowTree{f})
		for path, children := range map[string]int{"/ten-seconds": 900, "/eleven-seconds": 901} {
			f.znodes[path] = responder.InspectResult{Children: slices.Repeat([]string{"a"}, children)}
			f.znodes[path+"/a"] = responder.InspectResult{}
		}
		for path, want := range map[string]int{"/ten-seconds": 200, "/eleven-seconds": 413, "/missing": 404} {
			if w := f.send("GET /commands/export_subtree?path="+path, authorization(asSuperUser)); w.Code != want {
				t.Errorf("%s: %d %s, want %d", path, w.Code, w.Body, want)
			}
		}
	})
}

func TestExport_ListsDescendantsBeforeTheNextSibling(t *testing.T) {
	f := newProtectedServer(t)
	f.znodes["/r"] = responder.InspectResult{Children: []string{"b", "a-1", "deleted", "a"}}
	f.znodes["/r/a"] = responder.InspectResult{Children: []string{"z"}}
	for _, leaf := range []string{"/r/a/z", "/r/a-1", "/r/b"} {
		f.znodes[leaf] = responder.InspectResult{}
	}
	body := f.send("GET /commands/export_subtree?path=/r", authorization(asSuperUser)).Body.String()
	if got, want := regexp.MustCompile(`/r[^"]*`).FindAllString(body, -1), []string{"/r", "/r/a", "/r/a/z", "/r/a-1", "/r/b"}; !slices.Equal(got, want) {
		t.Errorf("the export has %q, want %q", got, want)
	}
}

// slowBrowser blocks the first write of a response for longer than a search may take.
type slowBrowser struct{ *httptest.ResponseRecorder }

func (b slowBrowser) Write(p []byte) (int, error) {
	if b.Body.Len() == 0 {
		time.Sleep(maxSearchTime + time.Second)
	}
	return b.ResponseRecorder.Write(p)
}

func TestSearch_HoldsItsSlotUntilItsTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newProtectedServer(t)
		admin, bodies := f.start(), make(chan string)
		for range maxSearches {
			go func() {
				w := slowBrowser{httptest.NewRecorder()}
				r := httptest.NewRequest("POST", searchPath, strings.NewReader(`{"path":"/public","text":"pub","by":"both"}`))
				r.Header = authorization("ip")
				admin.route(w, r)
				bodies <- w.Body.String()
			}()
			synctest.Wait()
		}
		if got := f.send(searchRequest, authorization("ip")).Code; got != http.StatusTooManyRequests {
			t.Errorf("a further search gets %d, want 429", got)
		}
		for range maxSearches {
			if body := <-bodies; !strings.Contains(body, `"end":"time_limit"`) {
				t.Errorf("got %s, want the time limit as the end", body)
			}
		}
		if got := f.send(searchRequest, authorization("ip")).Code; got != http.StatusOK {
			t.Errorf("a later search gets %d, want 200", got)
		}
	})
}
