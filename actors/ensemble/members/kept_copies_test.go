package members

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cluster/health"
	"troupe/persistence/metadata"
	"troupe/wire/peermsg"
)

// keepCopy gives a server the directory of a copy, and returns it.
func keepCopy(t *testing.T, l *lostWritesReports, content peermsg.CopyContent) string {
	dir := filepath.Join(l.o.Config.DataDir, "troupe.before-20270101T000000Z")
	require.NoError(t, os.Mkdir(dir, 0o700))
	require.NoError(t, metadata.WriteCopyNote(dir, metadata.CopyNote{Directory: dir, CopyContent: content}))
	require.NoError(t, l.syncKeptCopies())
	return dir
}

func TestKeptCopies_AreWarnedOfUntilAcknowledgedOrDeleted(t *testing.T) {
	for name, c := range map[string]struct {
		act          func(l *lostWritesReports, dir string) error
		warns        bool
		warnsAtStart bool
	}{
		"nothing happens": {act: func(*lostWritesReports, string) error { return nil }, warns: true, warnsAtStart: true},
		"it is deleted":   {act: func(_ *lostWritesReports, dir string) error { return os.RemoveAll(dir) }},
		"another member has the acknowledgement": {act: func(l *lostWritesReports, dir string) error {
			l.mergeKeptCopies([]peermsg.KeptCopy{{Server: 1, Directory: dir, Acknowledged: true}})
			return nil
		}},
		"the volume is unmounted for a while": {warns: true, warnsAtStart: true, act: func(l *lostWritesReports, _ string) error {
			data := l.o.Config.DataDir
			require.NoError(t, os.Rename(data, data+".away"))
			require.NoError(t, os.Mkdir(data, 0o700))
			l.checkKeptCopies()
			require.NoError(t, os.Remove(data))
			return os.Rename(data+".away", data)
		}},
	} {
		l := &loadServer(t, threeVoters).lostWritesReports
		require.NoError(t, c.act(l, keepCopy(t, l, peermsg.CopyContent{Cause: peermsg.CopyUnproven, Zxid: 5})))
		for _, want := range []bool{c.warns, c.warnsAtStart} {
			require.NoError(t, l.syncKeptCopies())
			report := health.Report{Members: []health.Member{{ID: 1}}}
			report.AddKeptCopies(l.o.State.KeptCopies(), strings.Clone)
			if (len(report.Problems) > 0) != want || l.o.State.StatusText() != "" {
				t.Errorf("%s: warnings = %q, status = %q; want a warning: %t, and no status", name, report.Problems, l.o.State.StatusText(), want)
			}
			l.o.State.SetKeptCopies(nil)
		}
	}
}

func TestLostWritesReports_NameTheCopyWhileItExists(t *testing.T) {
	l := &loadServer(t, threeVoters).lostWritesReports
	l.mergeLostWrites([]peermsg.LostWrites{{Server: 1, Zxid: 9}, {Server: 2, Zxid: 9}})
	dir := keepCopy(t, l, peermsg.CopyContent{Cause: peermsg.CopyDiverged, FirstLostZxid: 4, Zxid: 9})
	for _, want := range []string{"server 1 had writes from zxid 0x4 up to zxid 0x9", dir + " --from-zxid 0x4 --to-zxid 0x9`", "server 2 had writes up to"} {
		if got := l.o.State.StatusText(); !strings.Contains(got, want) {
			t.Errorf("the status %q lacks %q", got, want)
		}
	}
	require.NoError(t, os.RemoveAll(dir))
	require.NoError(t, l.syncKeptCopies())
	if got := l.o.State.StatusText(); strings.Contains(got, dir) {
		t.Errorf("the status %q names a deleted copy", got)
	}
}
