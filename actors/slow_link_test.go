//go:build integration

package actors

import (
	"errors"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/client"
)

// TestSlowLink_LargeRequestMayOutlastTheSessionTimeout checks that a slow upload keeps its session while bytes arrive,
// that its client gets no reply that it has not asked for, and that it does not block other large requests.
func TestSlowLink_LargeRequestMayOutlastTheSessionTimeout(t *testing.T) {
	t.Parallel()
	s, _ := startWith(t, testConfig(t), persistence.Options{})
	const pieces, timeout, pause = 40, 5 * time.Second, 200 * time.Millisecond
	data := make([]byte, 600_000)
	request := requestBytes(1, rawCreate("/slow", data))
	var slow []*rawClient
	for range 3 { // more large requests than may be in flight at once
		r := dialRaw(t, s)
		r.send(connectBytes(wire.ConnectRequest{Timeout: int32(timeout.Milliseconds())}))
		r.readConnectResponse()
		slow = append(slow, r)
	}
	quick, passed := dial(t, s, client.Options{}), make(chan error, 1)
	pass := func() { // another client's write, which the slow uploads must not block
		_, err := quick.Create(wait.Context(t), "/quick", data, wire.OpenACL, wire.ModePersistent)
		passed <- errors.Join(err, quick.Delete(wait.Context(t), "/quick", client.AnyVersion))
	}
	for i := range pieces {
		switch i {
		case 2:
			go pass()
		case pieces - 1:
			if err := wait.Receive(t, passed); err != nil {
				t.Error(err)
			}
		}
		for _, r := range slow {
			r.send(request[i*len(request)/pieces : (i+1)*len(request)/pieces])
		}
		time.Sleep(pause) // simulates a slow link
	}
	created := 0
	for _, r := range slow {
		h, _ := r.reply()
		if h.Xid != 1 {
			t.Errorf("reply = %+v, want that to the create", h)
		} else if h.Err == wire.OK {
			created++
		} else if h.Err != wire.NodeExists {
			t.Errorf("reply = %+v, want OK or NodeExists", h)
		}
	}
	if created != 1 {
		t.Errorf("the znode was created %d times, want once", created)
	}
}
