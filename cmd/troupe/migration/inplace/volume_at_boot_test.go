package inplace

import (
	"os"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/sys/fstab"
)

func TestMountUnit_IsEscapedAsBySystemd(t *testing.T) {
	if got, want := mountUnit("/.a/zk-data 1/v_1.2"), `\x2ea-zk\x2ddata\x201-v_1.2.mount`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestBindMountWarnings_NameTheOptionsThatTheVolumeHas(t *testing.T) {
	const volume = "# /dev/b /srv/volume ext4 nofail\n/dev/a /srv/volume/ ext4 defaults,_netdev 0 2\n/dev/c /srv/vol ext4 nofail\n\n"
	for options, want := range map[string]string{"bind": "add _netdev to it", "bind,_netdev": "", "defaults": ""} {
		entries := fstab.Parse(volume + "/srv/volume/troupe /var/lib/troupe none " + options)
		got := strings.Join(bindMountWarnings(entries, &config.Config{DataDir: PackageDataDir, DataLogDir: PackageDataDir}), "\n")
		if !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("with %s: got %q, want %q", options, got, want)
		}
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
