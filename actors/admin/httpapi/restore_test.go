package httpapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"troupe/actors/internal/admin/httpapi/overload"
)

// TestUpload_SlowBodyTimesOut: a body that trickles in times out, although the client keeps sending.
func TestUpload_SlowBodyTimesOut(t *testing.T) {
	ended := make(chan error, 1)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, err := io.Copy(io.Discard,
			&timedRequestBody{Reader: r.Body, control: http.NewResponseController(w), startedAt: time.Now().Add(time.Second - overload.IOTimeout)})
		ended <- err
	}))
	defer s.Close()
	body, client := io.Pipe()
	go func() {
		for {
			if _, err := client.Write([]byte("x")); err != nil { // the test has closed the body
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
	}()
	go func() {
		if a, err := http.Post(s.URL, "application/octet-stream", body); err == nil {
			_ = a.Body.Close() // only the server's view of the upload is checked
		}
	}()
	select {
	case err := <-ended:
		if err == nil {
			t.Error("the slow upload succeeded, want a timeout")
		}
	case <-time.After(30 * time.Second):
		t.Error("the slow upload has not timed out after 30 s")
	}
	_ = body.Close() // stops the client's upload
}
