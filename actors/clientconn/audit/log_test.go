package audit

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/require"
	"troupe/actors/data/tree/znode"
	"troupe/wire"
)

// file is a fake audit file whose disk can be full, or hang.
type file struct {
	hang chan struct{} // if not nil, writes wait until it is closed
	mu   sync.Mutex
	full bool
	text strings.Builder
}

func (f *file) WriteUncounted(lines []byte) error {
	if f.hang != nil {
		<-f.hang
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.full {
		return errors.New("no space left on device")
	}
	f.text.Write(lines)
	return nil
}

func (*file) Sync() error  { return nil }
func (*file) Close() error { return nil }

func (f *file) setFull(full bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.full = full
}

var subject = regexp.MustCompile(`operation=(?:delete\tznode=|missingEvents\tevents=(?:unknown\tcause=)?)?(\S+)`)

// subjects returns a word for each line: the path of a delete, the size or the cause of a gap, or else the operation.
func (f *file) subjects() (all []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for line := range strings.Lines(f.text.String()) {
		all = append(all, subject.FindStringSubmatch(line)[1])
	}
	return all
}

func (f *file) expect(t *testing.T, want string) {
	t.Helper()
	if got := strings.Join(f.subjects(), " "); got != want {
		t.Errorf("the audit log has %.300q, want %q", got, want)
	}
}

func open(t *testing.T, o Options) *Log {
	t.Helper()
	l, err := Open(o)
	require.NoError(t, err)
	synctest.Wait()
	return l
}

func addDelete(l *Log, path string) {
	r := request(&wire.Delete{Path: path}, znode.Outcome{})
	l.Add(r.Record, r.txn, r.outcome, true)
}

// flood adds more events than the audit log can queue, and returns their number.
func flood(l *Log) int {
	const events = 120
	for range events {
		addDelete(l, "/"+strings.Repeat("x", 100_000))
	}
	return events
}

func TestLog_CompleteModeHoldsRepliesUntilTheirEventsAreWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := new(file)
		l := open(t, Options{File: f, StateDir: t.TempDir(), Complete: true})
		f.setFull(true)
		l.AddAdminEvent(AdminEvent{Operation: "reload"})
		if !l.AwaitWritten() {
			t.Error("reads wait for an event that is no client's")
		}
		addDelete(l, "/a")
		answered := make(chan bool, 1)
		go func() { answered <- l.AwaitWritten() }()
		time.Sleep(time.Hour)
		if len(answered) > 0 || !l.Blocks() {
			t.Errorf("on a full disk: answered = %t, Blocks = %t", len(answered) > 0, l.Blocks())
		}
		f.setFull(false)
		if !<-answered || l.Blocks() {
			t.Error("the log still blocks after the disk has room")
		}
		f.expect(t, "serverStart reload /a")
		require.NoError(t, l.Close())
	})
}

func TestLog_CompleteModeDropsNothingWhenTheQueueIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{hang: make(chan struct{})}
		l := open(t, Options{File: f, StateDir: t.TempDir(), Complete: true})
		time.AfterFunc(time.Minute, func() { close(f.hang) })
		want := flood(l) + 2
		require.NoError(t, l.Close())
		if got := len(f.subjects()); got != want {
			t.Errorf("%d lines, want %d", got, want)
		}
	})
}

func TestLog_DropsAndCountsEventsWhileTheDiskIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{full: true}
		var said logtest.Buffer
		l := open(t, Options{File: f, StateDir: t.TempDir(), Log: zerolog.New(&said)})
		added := flood(l)
		time.Sleep(time.Hour)
		if !l.AwaitWritten() || l.Blocks() {
			t.Error("the server waits for the audit log")
		}
		f.setFull(false)
		time.Sleep(2 * retryInterval)
		lines := f.subjects()
		written := len(lines) - 2 // without serverStart and the mark
		if missing, err := strconv.Atoi(lines[len(lines)-1]); err != nil || missing == 0 || written+missing != added {
			t.Errorf("%d events are written and %d marked as missing (%.50v), want a total of %d", written, missing, err, added)
		}
		for _, code := range []string{"audit_log_write_failed", "audit_log_too_slow", "audit_log_recovered", "audit_events_dropped"} {
			if !strings.Contains(said.String(), code) {
				t.Errorf("the server log lacks %s", code)
			}
		}
		require.NoError(t, l.Close())
	})
}

func TestLog_RestartsKeepUnwrittenEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{full: true}
		o := Options{File: f, StateDir: t.TempDir(), Complete: true}
		l := open(t, o)
		addDelete(l, "/a")
		time.AfterFunc(time.Minute, l.BeginShutdown)
		if l.AwaitWritten() {
			t.Error("the shutdown releases a reply whose event is not written")
		}
		require.NoError(t, l.Close())
		require.NoError(t, open(t, o).Close())
		f.setFull(false)
		require.NoError(t, open(t, o).Close())
		require.NoError(t, open(t, o).Close())
		f.expect(t, "serverStart /a serverStop uncleanStop"+strings.Repeat(" serverStart serverStop", 3))
		if left, err := os.ReadDir(o.StateDir); err != nil || len(left) > 0 {
			t.Errorf("a clean stop leaves %v (%v)", left, err)
		}
	})
}

func TestLog_ShutdownSavesWhatAHungDiskHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hung, dir := &file{hang: make(chan struct{})}, t.TempDir()
		l := open(t, Options{File: hung, StateDir: dir})
		addDelete(l, "/a")
		require.NoError(t, l.Close())
		close(hung.hang)
		synctest.Wait()
		f := new(file)
		require.NoError(t, open(t, Options{File: f, StateDir: dir}).Close())
		f.expect(t, "serverStart /a serverStop uncleanStop serverStart serverStop")
	})
}

func TestLog_HealthyShutdownWithholdsNoReply(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := new(file)
		l := open(t, Options{File: f, StateDir: t.TempDir(), Complete: true})
		l.BeginShutdown()
		time.Sleep(time.Minute)
		addDelete(l, "/a")
		if !l.AwaitWritten() {
			t.Error("the reply is withheld")
		}
		f.expect(t, "serverStart /a")
		require.NoError(t, l.Close())
	})
}

func TestOpen_RefusesSavedEventsThatAreNoFile(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, savedName), 0o700))
	if _, err := Open(Options{File: new(file), StateDir: dir}); err == nil || !strings.Contains(err.Error(), savedName) {
		t.Errorf("Open: %v, want an error that names the file", err)
	}
}

// Auditing a session close costs the tree no work per ephemeral, and later events are not dropped.
func TestLog_DropsNoEventsAfterMassEphemeralDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &file{hang: make(chan struct{})}
		l := open(t, Options{File: f, StateDir: t.TempDir()})
		end := request(&wire.CloseSession{}, znode.Outcome{})
		end.txn = &znode.Txn{DeferredRemovals: slices.Repeat([]string{"/e"}, 40_000)}
		if n := testing.AllocsPerRun(1, func() { l.Add(end.Record, end.txn, end.outcome, true) }); n > 1000 { // AllocsPerRun calls the function twice
			t.Errorf("got %v allocations; want at most 1000", n)
		}
		addDelete(l, "/behind")
		close(f.hang)
		require.NoError(t, l.Close())
		if lines := f.subjects(); len(lines) != 2*40_000+3 || lines[len(lines)-2] != "/behind" {
			t.Errorf("got %d lines with %q second to last, want 80003 with the event for /behind", len(lines), lines[len(lines)-2])
		}
	})
}
