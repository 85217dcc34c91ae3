//go:build integration

package actors

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/wire"
)

// TestWords_ListsOfManyChunksAndPiecesArriveWhole has more watches than one chunk of a scan, and answers that fill the socket.
func TestWords_ListsOfManyChunksAndPiecesArriveWhole(t *testing.T) {
	t.Parallel()
	const watches = 2000
	adminPort := freePorts(t, 1)[0]
	s := embed(t, t.TempDir(), fmt.Sprint("admin.serverPort=", adminPort), "4lw.commands.whitelist=*")
	conn, name := dialEmbedded(t, s), strings.Repeat("n", 5000)
	for i := range watches {
		if _, err := conn.Exists(wait.Context(t), fmt.Sprint("/", name, i), true); !errors.Is(err, wire.NoNode) {
			t.Fatalf("exists = %v, want NoNode", err)
		}
	}
	for word, want := range map[string]int{"wchc": watches, "wchp": watches, "dump": 0} {
		c := dialRaw(t, s)
		_, err := io.WriteString(c, word)
		require.NoError(t, err)
		answer, err := io.ReadAll(c)
		if got := strings.Count(string(answer), name); err != nil || got != want || len(answer) == 0 {
			t.Errorf("%s lists %d paths in %d bytes, %v; want %d", word, got, len(answer), err, want)
		}
		reply, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/commands/%s", adminPort, word))
		require.NoError(t, err)
		answer, err = io.ReadAll(reply.Body)
		require.NoError(t, reply.Body.Close())
		if got := strings.Count(string(answer), name); err != nil || got != want || reply.StatusCode != http.StatusOK {
			t.Errorf("/commands/%s: %s with %d paths, %v; want %d", word, reply.Status, got, err, want)
		}
	}
}
