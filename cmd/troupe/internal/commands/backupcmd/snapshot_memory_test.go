//go:build integration

package backupcmd

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/schema"
)

// writeLarge writes a snapshot with the given number of megabytes of data.
func writeLarge(w io.Writer, megabytes int) error {
	data, open := make([]byte, 1<<20), wire.OpenACL
	return zookeeper.WriteSnapshot(w, &zookeeper.SnapshotContent{Zxid: 1, Nodes: func(yield func(string, *schema.Znode) bool) {
		if !yield("/", &schema.Znode{ACL: &open}) {
			return
		}
		for i := range megabytes {
			if !yield(fmt.Sprint("/n", i), &schema.Znode{Data: data, ACL: &open}) {
				return
			}
		}
	}})
}

// A snapshot that does not fit in memory is refused, over HTTP and at startup, instead of being loaded until the OOM
// killer ends the server.
func TestSnapshot_RefusedIfItExceedsMemory(t *testing.T) {
	const limit, data = "GOMEMLIMIT=100MiB", 150 // the snapshot has 150 MB of data, more than the memory limit
	port := cmdtest.AdminPort(t)
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: cmdtest.Binary(t), Config: []string{"admin.serverAddress=127.0.0.1", port, cmdtest.RootACLDecides},
		Env: []string{limit}})
	cmdtest.Create(t, cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}}), "/a", wire.ModePersistent)
	r, w := io.Pipe()
	go func() { _ = w.CloseWithError(writeLarge(w, data)) }() // the server refuses the request before the whole snapshot is written
	q, err := http.NewRequestWithContext(wait.WithTimeout(t, cmdtest.Timeout), http.MethodPost,
		"http://127.0.0.1:"+strings.TrimPrefix(port, "admin.serverPort=")+"/commands/restore", r)
	if err != nil {
		t.Fatal(err)
	}
	q.Header.Set("Authorization", "ip")
	if a, err := http.DefaultClient.Do(q); err == nil { // the connection may end before the answer is read
		text, _ := io.ReadAll(a.Body)
		_ = a.Body.Close()
		if a.StatusCode == http.StatusOK || !strings.Contains(string(text), "does not fit in memory") {
			t.Errorf("got %d %s, want a refusal for lack of memory", a.StatusCode, text)
		}
	}
	_ = r.Close()
	if _, _, err := cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}}).Get(wait.WithTimeout(t, cmdtest.Timeout), "/a", false); err != nil {
		t.Errorf("the server's own data after that: %v", err)
	}

	dir := t.TempDir()
	path := filepath.Join(dir, "version-2", "snapshot.1.gz")
	if err := os.Mkdir(filepath.Dir(path), 0o750); err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	z, err := gzip.NewWriterLevel(f, gzip.BestSpeed)
	if err := errors.Join(err, writeLarge(z, data), z.Close(), f.Close()); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOMEMLIMIT", "100MiB")
	cmdtest.Expect(t, 1, "does not fit in memory", "check", cmdtest.WriteConfig(t, "dataDir="+dir, cmdtest.ClientPort(t)))
}
