package overload

import (
	"maps"
	"net/http"
	"strconv"
	"time"
)

// bufferedResponse is a fully buffered response, so that a slow reader holds only its connection and memory, never a worker. It
// implements http.ResponseWriter.
type bufferedResponse struct {
	header http.Header
	status int
	body   []byte
}

// Header implements http.ResponseWriter.
func (a *bufferedResponse) Header() http.Header { return a.header }

// WriteHeader implements http.ResponseWriter.
func (a *bufferedResponse) WriteHeader(status int) {
	if a.status == 0 {
		a.status = status
	}
}

// Write implements http.ResponseWriter.
func (a *bufferedResponse) Write(b []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	a.body = append(a.body, b...)
	return len(b), nil
}

// send writes the buffered response. It may be called concurrently for several clients.
func (a *bufferedResponse) send(w http.ResponseWriter) {
	to := w.Header()
	maps.Copy(to, a.header)
	if to.Get("Content-Length") == "" {
		to.Set("Content-Length", strconv.Itoa(len(a.body)))
	}
	SetWriteTimeout(w, IOTimeout)
	w.WriteHeader(max(a.status, http.StatusOK))
	_, _ = w.Write(a.body) // the client may be gone
}

// SetWriteTimeout sets how long the client has, from now, to read the response.
func SetWriteTimeout(w http.ResponseWriter, d time.Duration) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(d)) // fails for a buffered response, which has no deadline
}

// WriteResponse writes a response with caching and content sniffing disabled.
func WriteResponse(w http.ResponseWriter, status int, body []byte) {
	h := w.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	SetWriteTimeout(w, IOTimeout)
	w.WriteHeader(status)
	_, _ = w.Write(body) // the client may be gone
}
