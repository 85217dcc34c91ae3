//go:build integration

package inplace

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

func TestLoadLaunch_OpensTheSample(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata"))) // only a file of the present user is trusted
	want := &launch{
		Config:     os.DevNull, // it must exist on every machine
		Unit:       "zookeeper",
		WorkingDir: "/opt/zookeeper",
		Flags:      []string{"-Djute.maxbuffer=4194304"},
		Seen:       zookeeper.Mark{Time: time.Date(2027, 1, 5, 3, 4, 5, 0, time.UTC), Zxid: wire.MakeZxid(2, 9), AwaitsNewLog: true},
	}
	got, err := loadLaunch(filepath.Join(dir, "zoo.cfg"), want.Config)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("launch = %+v, %v; want %+v", got, err, want)
	}
}
