package overload

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
)

// TestSlowClients_DoNotBlockOtherRequests: a request is answered while many other clients do not read their answers, or do not
// send the bodies that they have announced.
func TestSlowClients_DoNotBlockOtherRequests(t *testing.T) {
	const atOnce = 4
	s, by := New(zerolog.Nop(), time.Minute, noLimit), NewWorkerPool(atOnce)
	long := []byte(strings.Repeat("x", 8<<20)) // larger than the socket buffers
	at, err := s.Listen(config.Binding{Address: "127.0.0.1"}, nil, func(w http.ResponseWriter, r *http.Request) {
		s.ServeInPool(w, r, 1<<10, by, "", func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/long" {
				_, _ = w.Write(long)
			}
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for i := range 4 * atOnce {
		slow, err := net.Dial("tcp", at.String())
		if err != nil {
			t.Fatal(err)
		}
		defer slow.Close()
		request := "GET /long HTTP/1.1\r\nHost: x\r\n\r\n"
		if i%2 == 0 {
			request = "POST /short HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n"
		}
		if _, err := io.WriteString(slow, request); err != nil {
			t.Fatal(err)
		}
		if i%2 == 1 {
			if _, err := slow.Read(make([]byte, 1)); err != nil { // wait until the response has started
				t.Fatal(err)
			}
		}
	}
	quick := http.Client{Timeout: IOTimeout / 2} // shorter than the time for which the slow clients may stay connected
	answer, err := quick.Get("http://" + at.String() + "/short")
	if err != nil {
		t.Fatalf("a fast client got no response while slow clients were connected: %v", err)
	}
	answer.Body.Close()
	if answer.StatusCode != http.StatusOK { // a request that gets no worker is rejected with an error status
		t.Errorf("fast client: status = %s, want 200", answer.Status)
	}
}

// TestConnLimiter_EvictsSlowestReaderAtMemoryLimit: the connection of the client that has been reading longest is closed.
func TestConnLimiter_EvictsSlowestReaderAtMemoryLimit(t *testing.T) {
	c := newConnLimiter(10, 100)
	var ends []net.Conn
	for range 4 {
		one, other := net.Pipe()
		defer other.Close()
		c.onStateChange(one, http.StateNew)
		ends = append(ends, one)
	}
	ask := func(i int) *http.Request {
		r, err := http.NewRequest(http.MethodGet, "/", nil)
		if err != nil {
			t.Fatal(err)
		}
		return r.WithContext(c.connContext(r.Context(), ends[i]))
	}
	open := func() (all string) {
		for i, conn := range ends {
			if _, there := c.states[conn]; there {
				all += fmt.Sprint(i)
			}
		}
		return all
	}
	c.send(ask(0), 60, func() {
		c.send(ask(1), 30, func() {
			c.send(ask(2), 50, func() {
				if got := open(); got != "123" || c.bufferedBytes != 80 {
					t.Errorf("open connections = %s with %d bytes buffered, want 123 with 80", got, c.bufferedBytes)
				}
				c.send(ask(3), 1000, func() {
					if got := open(); got != "3" {
						t.Errorf("open connections during an oversized response = %s, want only 3", got)
					}
				})
			})
		})
	})
	if c.bufferedBytes != 0 {
		t.Errorf("buffered bytes = %d after all responses, want 0", c.bufferedBytes)
	}
	if err := ends[0].SetDeadline(time.Now()); err == nil {
		t.Error("the slowest client's connection is still open, want it evicted")
	}
}
