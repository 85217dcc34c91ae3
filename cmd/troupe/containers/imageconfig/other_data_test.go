package imageconfig

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/sys/fstab"
)

func TestRead_RefusesToIgnoreDataInAnyVolume(t *testing.T) {
	const members = "ZOO_CFG_server.1=a:1:2 ZOO_CFG_server.2=b:1:2"
	for name, c := range map[string]struct{ files, anonymous, readOnly, variables, refusal string }{
		"no data":                       {files: "other/version-2/notes other/troupe/README"},
		"Troupe's data":                 {files: "other/troupe/state", refusal: "/other"},
		"ZooKeeper's data":              {files: "other/[a]/troupe/zk/version-2/snapshot.0", refusal: "/other/[a]/troupe/zk"},
		"in an anonymous volume":        {files: "other/troupe/state", anonymous: "other", refusal: "/other"},
		"below the data directory":      {files: "data/zk/troupe/state", refusal: "/data/zk"},
		"at the greatest depth":         {files: "other/1/2/3/4/5/6/troupe/state", refusal: "/5/6"},
		"a backup":                      {files: "other/manifest.json other/version-2/snapshot.0 other/timelines/2/version-2/snapshot.0"},
		"another program's manifest":    {files: "other/manifest.json other/zk/troupe/state", refusal: "/other/zk"},
		"beyond that depth":             {files: "other/1/2/3/4/5/6/7/troupe/state"},
		"the server's own log":          {files: "data/log/version-2/log.1"},
		"the user wants an empty start": {files: "data/troupe other/troupe/state"},
		"another member's data":         {files: "other/troupe/state", variables: members + " ZOO_MY_ID=2"},
		"this member's data":            {files: "other/troupe/state", variables: members + " ZOO_MY_ID=1", refusal: "/other"},
		"the server has data":           {files: "data/troupe/state other/troupe/state"},
		"those are in no named volume":  {files: "data/troupe/state other/troupe/state", anonymous: "data", refusal: "do not mount their volume"},
		"a copy of a read-only volume":  {files: "data/troupe/state other/troupe/state", anonymous: "data", readOnly: "other"},
		"a read-only volume, no copy":   {files: "other/troupe/state", anonymous: "data", readOnly: "other", refusal: "/other"},
	} {
		root := fstab.RealPath(t.TempDir())
		for file := range strings.FieldsSeq(c.files) {
			require.NoError(t, os.MkdirAll(filepath.Join(root, file), 0o755))
		}
		require.NoError(t, syscall.Mkfifo(root+"/pipe", 0o600))
		require.NoError(t, os.MkdirAll(root+"/other", 0o755))
		require.NoError(t, os.WriteFile(root+"/other/myid", []byte("1\n"), 0o600))
		mounts := mountTable{}
		for _, point := range []string{"data", "other", "pipe"} {
			mounts[root+"/"+point] = point != c.anonymous
		}
		s, err := Read(Environment{Variables: append(strings.Fields(c.variables), "ZOO_DATA_DIR="+root+"/data", "ZOO_DATA_LOG_DIR="+root+"/data/log"),
			MountPoints: mounts.points(), Glob: glob, IsMounted: mounts.isMounted, IsPersistent: mounts.isPersistent, IsSameFile: isSameFile,
			IsReadOnly: func(dir string) bool { return dir == root+"/"+c.readOnly }})
		if (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s: error = %v, want %q", name, err, c.refusal)
		} else if err == nil {
			wantWarning(t, s, name, "")
		}
	}
}
