package tlsserver

import (
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
)

func TestReadAvailable_ReadsFromTheSocketWithoutWaiting(t *testing.T) {
	p := open(t, false, nil)
	client, err := p.dial(p.client(p.ca.Issue(t, certtest.NamedTemplate("one"))))
	require.NoError(t, err)
	server := p.accept().(*Conn)
	buf := make([]byte, 16<<10)
	if n, err := server.ReadAvailable(buf); n != 0 || err != nil {
		t.Fatalf("before any write: got %d bytes, %v; want none", n, err)
	}
	const size = 50_000
	_, err = client.Write(make([]byte, size))
	require.NoError(t, err)
	received := 0
	wait.Until(t, "all bytes have been read", func() bool {
		n, err := server.ReadAvailable(buf)
		require.NoError(t, err)
		received += n
		return received == size
	})
}
