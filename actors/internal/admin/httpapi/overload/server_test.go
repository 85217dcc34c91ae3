package overload

import (
	"bytes"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
)

func noLimit() uint64 { return 0 }

// TestServer_LogsPanics: a panic is logged, and the server keeps serving.
func TestServer_LogsPanics(t *testing.T) {
	var log bytes.Buffer
	s := New(zerolog.New(zerolog.SyncWriter(&log)), time.Minute, noLimit)
	addr, err := s.Listen(config.Binding{Address: "127.0.0.1"}, nil, func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/bad" {
			panic("for the test")
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	if answer, err := http.Get("http://" + addr.String() + "/bad"); err == nil {
		answer.Body.Close()
		t.Error("the request whose handler panicked got a response, want a closed connection")
	}
	answer, err := http.Get("http://" + addr.String() + "/good")
	if err != nil {
		t.Fatal(err)
	}
	answer.Body.Close()
	s.Close()
	if said := log.String(); !strings.Contains(said, `"panic":"for the test"`) || !strings.Contains(said, "server_test.go") {
		t.Errorf("log = %q, want the panic and its stack trace", said)
	}
}
