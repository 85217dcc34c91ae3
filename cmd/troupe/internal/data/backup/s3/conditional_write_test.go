package s3

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// quirkyStore serves one object, with the deviations from Amazon S3 that are reported of other stores.
type quirkyStore struct {
	matches func(header, etag string) bool
	refusal int // the status with which every other write is refused; 0 for none

	mu              sync.Mutex
	version, writes int
}

func (s *quirkyStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, _ = io.Copy(io.Discard, r.Body) // a failure shows in the client
	if r.URL.Query().Has("list-type") {
		fmt.Fprint(w, listing(false, "", "prefix/object"))
		return
	}
	if r.Method == http.MethodPut {
		s.writes++
		match := r.Header.Get("If-Match")
		switch {
		case s.refusal != 0 && s.writes%2 == 1:
			w.WriteHeader(s.refusal)
			fmt.Fprint(w, "<Error><Code>ConditionalRequestConflict</Code></Error>")
			return
		case match != "" && !s.matches(match, strconv.Itoa(s.version)), r.Header.Get("If-None-Match") == "*" && s.version > 0:
			w.WriteHeader(http.StatusPreconditionFailed)
			return
		}
		s.version++
	}
	w.Header().Set("ETag", strconv.Quote(strconv.Itoa(s.version)))
	w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
}

func TestCompareAndSwap_WorksOrFailsClearlyOnOtherStores(t *testing.T) {
	quoted := func(header, etag string) bool { return header == strconv.Quote(etag) }
	for name, c := range map[string]struct {
		store *quirkyStore
		want  string
	}{
		"quoted ETag":      {store: &quirkyStore{matches: quoted}},
		"bare ETag":        {store: &quirkyStore{matches: func(header, etag string) bool { return header == etag }}},
		"409":              {store: &quirkyStore{matches: quoted, refusal: http.StatusConflict}},
		"no ETag matches":  {&quirkyStore{matches: func(string, string) bool { return false }}, "although the ETag matches"},
		"any ETag matches": {&quirkyStore{matches: func(string, string) bool { return true }}, "ignores conditional writes"},
	} {
		server := httptest.NewServer(c.store)
		defer server.Close()
		b := mock(t).open(setup{env: []string{withKeyID, withSecret, "AWS_ENDPOINT_URL=" + server.URL}})
		b.writeSpacing = 0
		etag, err := "1", b.CheckConditionalWrites(t.Context(), "object")
		for i := 0; i < 2 && err == nil; i++ {
			etag, err = b.CompareAndSwap(t.Context(), "object", nil, etag)
		}
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
		if _, err := b.CompareAndSwap(t.Context(), "object", nil, "1"); c.want == "" && !errors.Is(err, ErrPreconditionFailed) {
			t.Errorf("%s: a write with an outdated ETag gave %v", name, err)
		}
	}
}
