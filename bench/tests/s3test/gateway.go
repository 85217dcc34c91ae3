package s3test

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

// RequestKind is a kind of request that a backup sends.
type RequestKind string

// These are the kinds of requests.
const (
	GetManifest    RequestKind = "GetManifest"
	GetFile        RequestKind = "GetFile"
	PutProbe       RequestKind = "PutProbe"
	PutManifest    RequestKind = "PutManifest"
	PutFile        RequestKind = "PutFile"
	List           RequestKind = "List"
	Delete         RequestKind = "Delete"
	ListUploads    RequestKind = "ListUploads"
	CreateUpload   RequestKind = "CreateUpload"
	UploadPart     RequestKind = "UploadPart"
	CompleteUpload RequestKind = "CompleteUpload"
)

func kindOf(r *http.Request) RequestKind {
	query, isManifest := r.URL.Query(), strings.HasSuffix(r.URL.Path, "/manifest.json")
	switch {
	case r.Method == http.MethodDelete:
		return Delete
	case r.Method == http.MethodPost && query.Has("uploads"):
		return CreateUpload
	case r.Method == http.MethodPost:
		return CompleteUpload
	case query.Has("uploadId"):
		return UploadPart
	case query.Has("uploads"):
		return ListUploads
	case query.Has("list-type"):
		return List
	case r.Method == http.MethodGet && isManifest:
		return GetManifest
	case r.Method == http.MethodGet:
		return GetFile
	case isManifest:
		return PutManifest
	case strings.HasSuffix(r.URL.Path, ".probe"):
		return PutProbe
	}
	return PutFile
}

// Fault answers a request in place of the store, to which it may pass the request on.
type Fault func(w http.ResponseWriter, r *http.Request, store http.Handler)

// EmptyOK reports success for a request that the store never sees.
func EmptyOK(w http.ResponseWriter, r *http.Request, _ http.Handler) {
	_, _ = io.Copy(io.Discard, r.Body) // a failure shows in the client
	_, _ = io.WriteString(w, "   ")
}

// EmptyListing answers with a valid listing that has no objects.
func EmptyListing(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
	_, _ = io.WriteString(w, "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>") // a failure shows in the client
}

// PlainNotFound answers as a proxy that has lost its route does.
func PlainNotFound(w http.ResponseWriter, r *http.Request, _ http.Handler) {
	_, _ = io.Copy(io.Discard, r.Body) // a failure shows in the client
	w.WriteHeader(http.StatusNotFound)
}

// CutBody passes on the store's headers and half of its body, with a length that hides the cut.
func CutBody(w http.ResponseWriter, r *http.Request, store http.Handler) {
	answer := httptest.NewRecorder()
	store.ServeHTTP(answer, r)
	maps.Copy(w.Header(), answer.Header())
	w.Header().Del("Content-Length")
	w.WriteHeader(answer.Code)
	_, _ = w.Write(answer.Body.Next(answer.Body.Len() / 2)) // a failure shows in the client
}

// Stall lets the store carry out the request, and answers nothing until the client gives up.
func Stall(_ http.ResponseWriter, r *http.Request, store http.Handler) {
	store.ServeHTTP(httptest.NewRecorder(), r)
	<-r.Context().Done()
}

// RewriteHeader changes Accept-Encoding, as the front ends of Cloudflare and Google do.
func RewriteHeader(w http.ResponseWriter, r *http.Request, store http.Handler) {
	r.Header.Set("Accept-Encoding", "br")
	store.ServeHTTP(w, r)
}

// Gateway passes requests on to a Server, but for one of them.
type Gateway struct {
	URL  string
	left atomic.Int32
}

// StartGateway starts a gateway on loopback that ends with the test. It applies a fault to the nth request of a kind.
func (s *Server) StartGateway(t testing.TB, kind RequestKind, nth int, fault Fault) *Gateway {
	g, store := new(Gateway), s.newForwarder(t)
	g.left.Store(int32(nth))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if kindOf(r) == kind && g.left.Add(-1) == 0 {
			fault(w, r, store)
			return
		}
		store.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	g.URL = server.URL
	return g
}

// HasFailed reports whether the fault was applied.
func (g *Gateway) HasFailed() bool { return g.left.Load() <= 0 }
