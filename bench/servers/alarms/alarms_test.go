package alarms

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

func TestParse_FindsErrorsAndAutomaticActions(t *testing.T) {
	for line, want := range map[string]bool{
		`{"level":"error","code":"anything"}`:               true,
		`{"level":"warn","code":"disk_repair"}`:             true,
		`{"level":"info","code":"unused_data_quarantined"}`: true,
		`{"level":"warn","code":"slow_fsync"}`:              false,
		`{"level":"info","message":"disk_repair"}`:          false,
		`{"message":"no level"}`:                            false,
		`gc 1 @0.004s 3%`:                                   false,
	} {
		if _, got := Parse([]byte(line)); got != want {
			t.Errorf("Parse(%s) = %v, want %v", line, got, want)
		}
	}
}

func TestCodes_AreCodesOfTheServer(t *testing.T) {
	var source strings.Builder
	read := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		source.Write(text)
		return err
	}
	require.NoError(t, filepath.WalkDir("../../../actors", read))
	require.NoError(t, filepath.WalkDir("../../../cmd/troupe", read))
	for _, code := range slices.Concat(Codes, OfStall, OfPanic, OfDiskFault, OfReplacedLog) {
		if !strings.Contains(source.String(), `"`+code+`"`) {
			t.Errorf("the server's source lacks the code %s", code)
		}
	}
}

func TestTracker_ReportsUnexpectedAlarmsOfRemovedLogs(t *testing.T) {
	const earlier = `{"level":"error","code":"of_an_earlier_process"}` + "\n"
	var tracker Tracker
	root := t.TempDir()
	for _, name := range []string{"1", "10"} {
		path := filepath.Join(root, name, "server.log")
		require.NoError(t, os.Mkdir(filepath.Dir(path), 0o700))
		lines := earlier + `{"level":"error","code":"disk_lost","of":"` + name + `"}` + "\n" + `{"level":"warn","code":"disk_repair"}`
		require.NoError(t, os.WriteFile(path, []byte(lines), 0o600))
		require.NoError(t, tracker.Track(path, int64(len(earlier)), t.Context().Done()))
		require.NoError(t, os.Remove(path))
	}
	tracker.Expect(filepath.Join(root, "1", "server.log"), "disk_lost")
	tracker.Expect(root, "disk_repair")
	err := tracker.Unexpected()
	if err == nil || strings.Count(err.Error(), `"level"`) != 1 || !strings.Contains(err.Error(), `"of":"10"`) {
		t.Errorf("unexpected alarms: %v; want only disk_lost of server 10", err)
	}
}
