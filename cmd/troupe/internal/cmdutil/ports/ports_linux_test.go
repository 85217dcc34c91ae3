package ports

import (
	"net"
	"os"
	"testing"

	"troupe/actors/actortest/require"
)

func listen(t *testing.T) (l net.Listener, port int) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l, l.Addr().(*net.TCPAddr).Port
}

// Health checks call IsListening. Each socket or descriptor that it reads costs several allocations.
func TestIsListening_CostDoesNotGrowWithTheClients(t *testing.T) {
	const clients = 500
	l, port := listen(t)
	allocations := func() float64 {
		return testing.AllocsPerRun(3, func() {
			if !IsListening(os.Getpid(), port) {
				t.Errorf("port %d is not found", port)
			}
		})
	}
	idle := allocations()
	for range clients {
		client, err := net.Dial("tcp", l.Addr().String())
		require.NoError(t, err)
		defer client.Close()
		accepted, err := l.Accept()
		require.NoError(t, err)
		defer accepted.Close()
	}
	if busy := allocations(); busy > idle+2*clients { // with room for the listeners that other processes open meanwhile
		t.Errorf("%v allocations with %d clients, and %v without", busy, clients, idle)
	}

	_, late := listen(t)
	if got := FindListener(late).PID; got != os.Getpid() || IsListening(os.Getppid(), late) {
		t.Errorf("a port that was opened after the connections belongs to process %d, want only %d", got, os.Getpid())
	}
}
