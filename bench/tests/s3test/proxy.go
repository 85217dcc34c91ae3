package s3test

import (
	"io"
	"log"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

// FaultyProxy passes requests on to a Server, and makes some of them fail.
type FaultyProxy struct {
	URL string
	// FailPercent is the percentage of requests that fail. A request fails before the server sees it, after the server
	// has executed it, or in the middle of the response.
	FailPercent atomic.Int32
	// StripPreconditions strips the preconditions from requests, to simulate a store without conditional writes.
	StripPreconditions atomic.Bool
	// OutageAfterPut is a part of an object's name. Once such an object is stored, FailPercent becomes 100.
	OutageAfterPut atomic.Pointer[string]
	FailedRequests atomic.Int32
}

func (s *Server) newForwarder(t testing.TB) *httputil.ReverseProxy {
	target, err := url.Parse(s.URL)
	if err != nil {
		t.Fatal(err)
	}
	return &httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Transport: &http.Transport{DisableCompression: true},
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Host = r.In.Host // the Host header is part of the request's signature
		}}
}

// StartFaultyProxy starts a proxy on loopback that ends with the test.
func (s *Server) StartFaultyProxy(t testing.TB) *FaultyProxy {
	p, forward := new(FaultyProxy), s.newForwarder(t)
	forward.ModifyResponse = func(r *http.Response) error {
		stored := r.Request.Method == http.MethodPut && r.StatusCode == http.StatusOK
		if part := p.OutageAfterPut.Load(); stored && part != nil && strings.Contains(r.Request.URL.Path, *part) {
			p.FailPercent.Store(100)
		}
		return nil
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p.StripPreconditions.Load() && r.Method == http.MethodPut && r.Header.Get("If-Match")+r.Header.Get("If-None-Match") != "" {
			w.Header().Set("ETag", `"0"`)
			return
		}
		percent := p.FailPercent.Load()
		if rand.Int32N(100) >= percent {
			forward.ServeHTTP(w, r)
			return
		}
		p.FailedRequests.Add(1)
		fault := rand.N(3)
		if fault == 0 || percent == 100 {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		answer := httptest.NewRecorder()
		forward.ServeHTTP(answer, r)
		if fault == 1 && r.Method == http.MethodGet {
			maps.Copy(w.Header(), answer.Header())
			w.WriteHeader(answer.Code)
			_, _ = w.Write(answer.Body.Next(answer.Body.Len() / 2)) // ignore the error: the proxy is about to abort this response
			_ = http.NewResponseController(w).Flush()
		}
		panic(http.ErrAbortHandler)
	}))
	t.Cleanup(server.Close)
	p.URL = server.URL
	return p
}
