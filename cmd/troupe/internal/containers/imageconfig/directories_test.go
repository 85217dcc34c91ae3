package imageconfig

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/sys/fstab"
	"troupe/actors/sys/proc"
)

func TestRead_FindsTheDataOrRefuses(t *testing.T) {
	const (
		bitnami    = "ALLOW_ANONYMOUS_LOGIN=yes ZOO_DATA_LOG_DIR="
		inData     = " /data/troupe/state /data/troupe/log"
		apart      = " /data/troupe/state /datalog/troupe/log"
		apache     = " /data/version-2/snapshot.0 /datalog/version-2/log.1"
		oldBitnami = " /bitnami/zookeeper/data/version-2/log.1"
	)
	for name, c := range map[string]struct {
		variables        string
		volumes          volumes
		data, log        string
		warning, refusal string
	}{
		"no volume":                {data: "/data", log: "/datalog"},
		"both volumes":             {volumes: volumes{named: "/data /datalog"}, data: "/data", log: "/datalog"},
		"only /data":               {volumes: volumes{named: "/data"}, data: "/data"},
		"only /datalog":            {volumes: volumes{named: "/datalog"}, refusal: "the snapshot is in /data"},
		"only /datalog, with data": {volumes: volumes{apart, "/datalog"}, data: "/data", log: "/datalog", warning: "the snapshot is in /data"},
		"a new log in no volume":   {variables: "ZOO_DATA_LOG_DIR=/datalog", volumes: volumes{named: "/data"}, refusal: "log is in /datalog"},
		"an emptied server's log": {variables: "ZOO_DATA_LOG_DIR=/datalog", volumes: volumes{"/data/troupe", "/data"},
			data: "/data", log: "/datalog", warning: "log is in /datalog"},
		"/datalog is added later":    {volumes: volumes{inData, "/data /datalog"}, data: "/data"},
		"an earlier release's log":   {volumes: volumes{apart, "/data"}, data: "/data", log: "/datalog", warning: "log is in /datalog"},
		"ZooKeeper's log":            {volumes: volumes{apache, "/data"}, data: "/data", log: "/datalog", warning: "log is in /datalog"},
		"two logs":                   {volumes: volumes{inData + apart, "/data /datalog"}, refusal: "set ZOO_DATA_LOG_DIR"},
		"a stray Bitnami variable":   {variables: bitnami, volumes: volumes{apache, "/data /datalog"}, data: "/data", log: "/datalog"},
		"a stray Bitnami volume":     {volumes: volumes{apache, "/bitnami"}, data: "/data", log: "/datalog", warning: "/bitnami is not used"},
		"Bitnami without a volume":   {variables: bitnami, data: "/data"},
		"Bitnami's new volume":       {variables: bitnami, volumes: volumes{named: "/bitnami/zookeeper"}, data: bitnamiData},
		"a new volume, no setting":   {volumes: volumes{named: "/bitnami/zookeeper"}, data: bitnamiData},
		"Bitnami's data, no setting": {volumes: volumes{oldBitnami, "/bitnami/zookeeper"}, data: bitnamiData},
		"Bitnami's data, stray myid": {variables: bitnami, volumes: volumes{oldBitnami + " /data/myid", "/bitnami"}, data: bitnamiData},
		"an empty volume is added":   {variables: bitnami, volumes: volumes{inData, "/bitnami/zookeeper"}, refusal: "move the data to " + bitnamiData},
		"a full volume is added":     {variables: bitnami, volumes: volumes{inData + oldBitnami, "/bitnami /data"}, refusal: "set ZOO_DATA_DIR"},
		"the user has decided": {variables: bitnami + " ZOO_DATA_DIR=/data", volumes: volumes{inData + oldBitnami, "/bitnami /data"},
			data: "/data"},
		"an earlier release beside Bitnami's volume": {variables: bitnami, volumes: volumes{apart, "/bitnami /data /datalog"},
			data: "/data", log: "/datalog", warning: "/bitnami is not used"},
		"a variable that Bitnami ignores": {variables: bitnami + " ZOO_DATA_DIR=/data", volumes: volumes{oldBitnami, "/bitnami"},
			refusal: "set ZOO_DATA_DIR=" + bitnamiData},
		"another image's data": {volumes: volumes{"/var/lib/zookeeper/data/version-2/snapshot.0", "/var/lib/zookeeper/data"},
			refusal: "set ZOO_DATA_DIR=/var/lib/zookeeper/data"},
		"the data are where an extra line says": {variables: "ZOO_CFG_EXTRA=dataDir=/var/lib/zookeeper",
			volumes: volumes{"/var/lib/zookeeper/troupe/state /var/lib/zookeeper/troupe/log", "/var/lib/zookeeper"}, data: "/var/lib/zookeeper"},
		"an extra line hides data":     {variables: "ZOO_CFG_dataDir=/data/zk", volumes: volumes{inData, "/data"}, refusal: "set dataDir=/data"},
		"another image's empty volume": {volumes: volumes{named: "/var/lib/zookeeper/data"}, refusal: "set ZOO_DATA_DIR=/var/lib/zookeeper/data"},
		"that volume is chosen": {variables: "ZOO_DATA_DIR=/var/lib/zookeeper/data", volumes: volumes{named: "/var/lib/zookeeper/data"},
			data: "/var/lib/zookeeper/data"},
		"that volume is beside /data":    {volumes: volumes{named: "/data /var/lib/zookeeper/data"}, data: "/data"},
		"that volume is beside old data": {volumes: volumes{apache, "/var/lib/zookeeper/data"}, data: "/data", log: "/datalog"},
		"the sample's dataDir":           {variables: "ZOO_CFG_dataDir=/tmp/zookeeper", volumes: volumes{named: "/data"}, refusal: "set dataDir=/data"},
	} {
		s, err := c.volumes.read(strings.Fields(c.variables)...)
		switch {
		case (err != nil) != (c.refusal != ""), err != nil && !strings.Contains(err.Error(), c.refusal):
			t.Errorf("%s: error = %v, want %q", name, err, c.refusal)
		case err != nil:
		case s.Config.DataDir != c.data || s.Config.DataLogDir != cmp.Or(c.log, c.data):
			t.Errorf("%s: directories = %q and %q, want %q and %q", name, s.Config.DataDir, s.Config.DataLogDir, c.data, c.log)
		default:
			wantWarning(t, s, name, c.warning)
		}
	}
}

func TestRead_PutsNoLogInMemoryBesideAKeptSnapshot(t *testing.T) {
	for name, c := range map[string]struct{ mounts, tmpfs, variables, log, refusal string }{
		"only the tmpfs":          {mounts: "/datalog", tmpfs: "/datalog", log: "/datalog"},
		"beside a volume":         {mounts: "/data /datalog", tmpfs: "/datalog", log: "/data"},
		"chosen beside a volume":  {mounts: "/data /datalog", tmpfs: "/datalog", variables: "ZOO_DATA_LOG_DIR=/datalog", refusal: "log is in /datalog"},
		"a volume within a tmpfs": {mounts: "/data /zk /zk/log", tmpfs: "/zk", variables: "ZOO_DATA_LOG_DIR=/zk/log", log: "/zk/log"},
	} {
		e := volumes{named: c.mounts}.environment("host", strings.Fields(c.variables))
		e.MountPoints = strings.Fields(c.mounts)
		e.MemoryMounts = memoryMounts([]proc.Mount{{Root: "/", Point: c.tmpfs, Type: "tmpfs"}})
		switch s, err := Read(e); {
		case (err != nil) != (c.refusal != ""), err != nil && !strings.Contains(err.Error(), c.refusal):
			t.Errorf("%s: error = %v, want %q", name, err, c.refusal)
		case err == nil && s.Config.DataLogDir != c.log:
			t.Errorf("%s: the log is in %q, want %q", name, s.Config.DataLogDir, c.log)
		}
	}
}

func TestRead_FollowsALinkIntoAVolume(t *testing.T) {
	root := fstab.RealPath(t.TempDir())
	require.NoError(t, os.Mkdir(root+"/volume", 0o755))
	require.NoError(t, os.Symlink("volume", root+"/link"))
	e := volumes{}.environment("host", []string{"ZOO_DATA_DIR=" + root + "/volume", "ZOO_DATA_LOG_DIR=" + root + "/link/log"})
	e.IsPersistent = mountTable{root + "/volume": true}.isPersistent
	_, err := Read(e)
	require.NoError(t, err)
}

func TestRead_RefusesAScriptsEmptyDataDirBesideAnonymousData(t *testing.T) {
	const inData, apart = "/data/troupe/state /data/troupe/log", "/data/troupe/state /datalog/troupe/log"
	const refusal = "/srv/zk is empty, but there are data in /data"
	conf := t.TempDir()
	if err := os.WriteFile(filepath.Join(conf, "zoo.cfg"), []byte("dataDir=/srv/zk\nclientPort=2181\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		volumes          volumes
		warning, refusal string
	}{
		"the log is in /data":    {volumes: volumes{inData, "/srv/zk"}, refusal: refusal},
		"the log is in /datalog": {volumes: volumes{apart, "/srv/zk"}, refusal: refusal},
		"no named volume":        {volumes: volumes{apart, ""}, refusal: refusal},
		"the data were copied":   {volumes: volumes{inData + " /srv/zk/troupe/state", "/srv/zk"}},
		"a first start":          {volumes: volumes{"/data/myid", "/srv/zk"}},
		"a mounted zoo.cfg":      {volumes: volumes{inData, "/srv/zk " + conf}, refusal: refusal},
	} {
		e := c.volumes.environment("host", []string{"ZOO_CONF_DIR=" + conf})
		e.IsMounted = volumes{named: c.volumes.named + " /data /datalog"}.isPersistent // the image's anonymous volumes
		s, err := Read(e)
		switch {
		case (err != nil) != (c.refusal != ""), err != nil && !strings.Contains(err.Error(), c.refusal):
			t.Errorf("%s: error = %v, want %q", name, err, c.refusal)
		case err == nil:
			wantWarning(t, s, name, c.warning)
		}
	}
}

func TestMountTable_TellsNamedFromAnonymousVolumes(t *testing.T) {
	id := strings.Repeat("5f", 32)
	mounts := newMountTable([]proc.Mount{
		{Device: "0:1", Root: "/", Point: "/", Type: "overlay"},
		{Device: "8:1", Root: "/var/lib/docker/volumes/zk-data/_data", Point: "/data", Type: "ext4"},
		{Device: "8:1", Root: "/var/lib/docker/volumes/" + id + "/_data", Point: "/datalog", Type: "ext4"},
		{Device: "8:1", Root: "/var/lib/containerd/io.containerd.grpc.v1.cri/containers/" + id + "/volumes/" + id, Point: "/logs", Type: "ext4"},
		{Device: "8:17", Root: "/", Point: "/my disk", Type: "xfs"},
	})
	for path, want := range map[string]bool{"/data": true, "/data/": true, "/data/a/b": true, "/my disk/zk": true,
		"/datalog": false, "/logs": false, "/database": false, "/": false, "relative": false} {
		if got := mounts.isPersistent(path); got != want {
			t.Errorf("isPersistent(%q) = %t, want %t", path, got, want)
		}
	}
}

// When the pod's container restarts, the server would find only one of the two.
func TestRead_RefusesAnEmptyDirForOnlySnapshotOrLog(t *testing.T) {
	for name, c := range map[string]struct{ emptyDir, variables, refusal string }{
		"only the log":      {emptyDir: "/datalog", refusal: "the snapshot is in /data"},
		"only the snapshot": {emptyDir: "/data", variables: "ZOO_DATA_LOG_DIR=/datalog", refusal: "the transaction log is in /datalog"},
		"both":              {emptyDir: "/data"},
	} {
		e := volumes{"", c.emptyDir}.environment("host", strings.Fields(c.variables))
		e.MountPoints = []string{c.emptyDir}
		e.EmptyDirs = []string{c.emptyDir}
		_, err := Read(e)
		if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s: error = %v, want %q", name, err, c.refusal)
		}
	}
}

func TestRead_PutsNoLogInAnEmptyDirBesideAClaim(t *testing.T) {
	const apart = "/data/troupe/state /datalog/troupe/log"
	for name, c := range map[string]struct{ emptyDirs, files, variables, log, warning string }{
		"two claims":      {log: "/datalog"},
		"two emptyDirs":   {emptyDirs: "/data /datalog", log: "/datalog"},
		"beside a claim":  {emptyDirs: "/datalog", log: "/data"},
		"the user's word": {emptyDirs: "/datalog", variables: "ZOO_DATA_LOG_DIR=/datalog", log: "/datalog", warning: "log is in /datalog"},
		"an existing log": {emptyDirs: "/datalog", files: apart, log: "/datalog", warning: "log is in /datalog"},
		"the snapshot":    {emptyDirs: "/data", log: "/datalog", warning: "snapshot is in /data"},
	} {
		e := volumes{c.files, "/data /datalog"}.environment("host", strings.Fields(c.variables))
		var mounts []proc.Mount
		for _, point := range []string{"/data", "/datalog"} {
			root := "/var/lib/kubelet/pods/5f/volumes/kubernetes.io~csi/pvc-1/mount"
			if slices.Contains(strings.Fields(c.emptyDirs), point) {
				root = "/var/lib/kubelet/pods/5f/volumes/kubernetes.io~empty-dir" + point
			}
			mounts = append(mounts, proc.Mount{Root: root, Point: point, Type: "ext4"})
		}
		e.MountPoints = newMountTable(mounts).points()
		e.EmptyDirs = emptyDirs(mounts)
		s, err := Read(e)
		if err != nil || s.Config.DataLogDir != c.log {
			t.Fatalf("%s: the log is in %q, %v; want %q", name, s.Config.DataLogDir, err, c.log)
		}
		wantWarning(t, s, name, c.warning)
	}
}
