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
		mock(t)
		server := httptest.NewServer(c.store)
		defer server.Close()
		t.Setenv("AWS_ENDPOINT_URL", server.URL)
		b := openWithKeys(t)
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

func openWithKeys(t *testing.T) *Bucket {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", "ENV")
	t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	b, err := Open("s3://bucket/prefix", Options{})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// With a region, signing a URL sends no request, so none of these hosts is contacted.
func TestOpen_UsesTheConfiguredEndpoint(t *testing.T) {
	const region = "[default]\nregion = eu-west-1\n"
	for name, c := range map[string]struct{ endpoint, profile, config, want string }{
		"Amazon's":   {endpoint: "https://s3.eu-west-1.amazonaws.com", config: region, want: "bucket.s3.eu-west-1.amazonaws.com"},
		"dual-stack": {endpoint: "https://s3.dualstack.eu-west-1.amazonaws.com", config: region, want: "bucket.s3.dualstack.eu-west-1.amazonaws.com"},
		"IPv4 only":  {config: region + "use_dualstack_endpoint = false\n", want: "bucket.s3.eu-west-1.amazonaws.com"},
		"profile":    {profile: "p", config: "\ufeff[profile p]\r\nendpoint_url = https://a.invalid # ours\r\n", want: "a.invalid"},
		"service": {config: region + "endpoint_url = https://a.invalid\nservices = s\n[services s]\ns3 =\n  endpoint_url = https://b.invalid\n",
			want: "b.invalid"},
		"variable first": {endpoint: "https://c.invalid", config: region + "endpoint_url = https://a.invalid\n", want: "c.invalid"},
	} {
		mock(t).write(".aws/config", c.config)
		t.Setenv("AWS_ENDPOINT_URL", c.endpoint)
		t.Setenv("AWS_PROFILE", c.profile)
		b := openWithKeys(t)
		if u, err := b.core.PresignedGetObject(t.Context(), b.name, "object", time.Minute, nil); err != nil || u.Host != c.want {
			t.Errorf("%s: got %v, %v, want the host %s", name, u, err, c.want)
		}
	}
}
