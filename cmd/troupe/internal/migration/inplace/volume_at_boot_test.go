//go:build integration

package inplace

import (
	"os"
	"testing"

	"troupe/actors/actortest/require"
)

func TestMountUnit_IsEscapedAsBySystemd(t *testing.T) {
	if got, want := mountUnit("/.a/zk-data 1/v_1.2"), `\x2ea-zk\x2ddata\x201-v_1.2.mount`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCheckVolumes_RefusesOnlyAServerThatWouldStartEmpty(t *testing.T) {
	dir := realPath(t.TempDir())
	r := &record{DataDir: dir + "/volume/own", DataLogDir: dir + "/volume/own", Volumes: []string{dir + "/volume"}}
	require.NoError(t, os.MkdirAll(dir+"/volume/moved/troupe", 0o755))
	for dataDir, wantRefusal := range map[string]bool{"volume/own": true, "volume/moved": false, "elsewhere": false} {
		require.NoError(t, os.WriteFile(dir+"/zoo.cfg", []byte("dataDir="+dir+"/"+dataDir), 0o644))
		if err := r.checkVolumes(dir + "/zoo.cfg"); (err != nil) != wantRefusal {
			t.Errorf("in %s: got %v, want a refusal = %t", dataDir, err, wantRefusal)
		}
	}
}
