//go:build integration

package operator

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/config"
	"troupe/wire"
)

// The snapshot command returns a ZooKeeper snapshot with all earlier writes, and a server starts from it.
func TestSnapshot_IsAValidZooKeeperSnapshot(t *testing.T) {
	t.Parallel()
	s := start(t, 1, nil)[0]
	c := connect(t, s)
	open := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "world", ID: "anyone"}}}
	for i := range 300 {
		if _, err := c.Create(t.Context(), fmt.Sprintf("/n%d", i), []byte("data"), open, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
	}
	if status, _, _ := fetch(t, "GET", s.commands+"/commands/snapshot", "", ""); status != 401 {
		t.Errorf("status without credentials = %d, want 401", status)
	}
	status, body, header := fetch(t, "GET", s.commands+"/commands/snap", "digest root:pw", "")
	zxid, whole := strings.CutPrefix(header.Get("last_zxid"), "0x")
	if status != 200 || !whole || header.Get("snapshot_size") != fmt.Sprint(len(body)) || header.Get("Content-Type") != "application/octet-stream" {
		t.Fatalf("got status %d, %d bytes, headers %v; want 200 and a complete snapshot", status, len(body), header)
	}
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "version-2"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "version-2", "snapshot."+zxid), []byte(body), 0o600); err != nil {
		t.Fatal(err)
	}
	copied := start(t, 1, func(c *config.Config) { c.DataDir, c.DataLogDir, c.TrustCopied = dir, dir, true })[0]
	if data, _, err := connect(t, copied).Get(t.Context(), "/n299", false); err != nil || string(data) != "data" {
		t.Errorf("the last znode written before the snapshot = %q, %v; want \"data\"", data, err)
	}
	if status, text, header := fetch(t, "GET", s.commands+"/commands/snapshot?streaming=false", "ip", ""); status != 200 ||
		header.Get("last_zxid") == "" || !strings.Contains(text, `"error" : null`) {
		t.Errorf("without streaming: got %d %s, want 200 with last_zxid and no error", status, text)
	}
}
