//go:build integration

package backupcmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/tests/s3test"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/wire"
)

// withS3 runs the binary against the S3 endpoint at url. The test fails if the binary prints a credential.
func withS3(t *testing.T, url string, args ...string) (status int, output string) {
	t.Helper()
	cmd := exec.CommandContext(wait.WithTimeout(t, 3*cmdtest.Timeout), cmdtest.Binary(t), args...) // a stalled request alone takes 20 s
	cmd.Env = append(os.Environ(), s3test.Env(url)...)
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	noCredentials(t, out)
	return cmd.ProcessState.ExitCode(), string(out)
}

func noCredentials(t *testing.T, output []byte) {
	t.Helper()
	if bytes.Contains(output, []byte(s3test.SecretKey)) || bytes.Contains(output, []byte(s3test.AccessKey)) {
		t.Errorf("credentials are printed: %s", output)
	}
}

func expectS3(t *testing.T, url string, status int, want string, args ...string) string {
	t.Helper()
	got, out := withS3(t, url, args...)
	if got != status || !strings.Contains(out, want) {
		t.Fatalf("troupe %q: status %d, %s; want status %d and %q", args, got, out, status, want)
	}
	return out
}

// verified runs the verification of a backup, and returns the report. The test fails if the backup is damaged or has a
// gap.
func verified(t *testing.T, url, location string) (r backup.Report) {
	t.Helper()
	out := expectS3(t, url, 0, `"ok"`, "backup", "verify", location, "--json")
	note, _, _ := strings.Cut(out, "{")
	if want := "note: using " + url + "/" + s3test.Bucket + " with the access key ****"; backup.IsURL(location) && !strings.HasPrefix(note, want) {
		t.Errorf("verify prints %q first, want %q", note, want)
	}
	if err := json.Unmarshal([]byte(out[len(note):]), &r); err != nil || len(r.Gaps) > 0 || r.Replay.MatchedDigests == 0 {
		t.Fatalf("verify: %v, %s; want matching digests and no gap", err, out)
	}
	return r
}

// writer is a process that takes continuous backups.
type writer struct {
	*subprocess.Child
	metrics string
}

func startWriter(t *testing.T, url, log string, args ...string) *writer {
	t.Helper()
	_, port, _ := strings.Cut(cmdtest.AdminPort(t), "=")
	w := &writer{metrics: "127.0.0.1:" + port}
	f, err := os.OpenFile(log, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	cmd := exec.Command(cmdtest.Binary(t), append([]string{"backup", "--every", "200ms", "--metrics-address", w.metrics}, args...)...)
	cmd.Env, cmd.Stderr = append(os.Environ(), s3test.Env(url)...), f
	w.Child, err = subprocess.Spawn(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.Kill() }) // the process may have exited already
	return w
}

// metric returns the value of the backup process's Prometheus metric troupe_backup_<name>.
func (w *writer) metric(t *testing.T, name string) (value float64) {
	t.Helper()
	wait.NoError(t, func() error {
		r, err := http.Get("http://" + w.metrics + "/metrics")
		if err != nil {
			return err
		}
		defer r.Body.Close()
		text, err := io.ReadAll(r.Body)
		found := regexp.MustCompile(`(?m)^troupe_backup_` + name + ` (.*)`).FindSubmatch(text)
		if found == nil {
			return fmt.Errorf("no %s in %q: %v", name, text, err)
		}
		value, err = strconv.ParseFloat(string(found[1]), 64)
		return err
	})
	return value
}

func (w *writer) awaitIncrease(t *testing.T, name string) {
	t.Helper()
	before := w.metric(t, name)
	wait.NoError(t, func() error {
		if now := w.metric(t, name); now <= before {
			return fmt.Errorf("%s = %v, want more than %v", name, now, before)
		}
		return nil
	})
}

func TestS3_BackupAndRestoreWork(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	store := s3test.Start(t)
	t.Run("CompetingWritersSurviveFaults", func(t *testing.T) { competingWriters(t, store) })
	t.Run("EveryCommandReadsALargeBackup", func(t *testing.T) { largeBackup(t, store) })
	t.Run("ExpiringRoleIsRenewed", func(t *testing.T) { expiringRole(t, store) })
	t.Run("DrillDoesNotAffectProduction", func(t *testing.T) { drillInBucket(t, store) })
	t.Run("ReleasedBackupIsContinued", func(t *testing.T) { releasedBackup(t, store) })
}

// competingWriters runs concurrent backup processes, kills them and the leader while a tenth of the S3 requests fail,
// and then destroys all servers.
func competingWriters(t *testing.T, store *s3test.Server) {
	const prefix = "competing"
	const location = "s3://" + s3test.Bucket + "/" + prefix
	const rounds = 4
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Servers: 3, Binary: cmdtest.Binary(t)})
	ownAdminPorts(t, e)
	load := cmdtest.StartLoad(t, clients.Options{Servers: strings.Split(e.Addrs(), ","), Writers: 2, MaxInFlight: 1})
	proxy, log := store.StartFaultyProxy(t), filepath.Join(t.TempDir(), "log")
	proxy.FailPercent.Store(10)
	start := func(i int) *writer {
		return startWriter(t, proxy.URL, log, cmdtest.ConfigOf(e.Servers[i]), cmdtest.ConfigOf(e.Servers[(i+1)%3]), cmdtest.ConfigOf(e.Servers[(i+2)%3]), "--to", location)
	}
	logged := func(pattern string, times int) {
		t.Helper()
		wait.NoError(t, func() error {
			text, err := os.ReadFile(log)
			if n := len(regexp.MustCompile(pattern).FindAll(text, -1)); n < times {
				return fmt.Errorf("%s is logged %d times, want %d: %v\n%s", pattern, n, times, err, text[max(0, len(text)-3000):])
			}
			return nil
		})
	}
	writers := []*writer{start(0), start(1), start(2)}
	for round := range rounds {
		logged("backup published", 3*(round+1))
		i := rand.N(len(writers))
		if err := writers[i].Kill(); err != nil {
			t.Fatal(err)
		}
		writers[i] = start(i)
		verified(t, store.URL, location)
	}
	leader, err := e.Leader(wait.WithTimeout(t, cmdtest.Timeout))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(e.Servers[leader].Kill(), writers[(leader+1)%3].Kill(), writers[(leader+2)%3].Kill()); err != nil {
		t.Fatal(err)
	}
	last := writers[leader]
	proxy.FailPercent.Store(100)
	last.awaitIncrease(t, "failures_total")
	proxy.FailPercent.Store(0)
	last.awaitIncrease(t, "last_success_timestamp_seconds")
	logged(`"merged":[1-9]`, 1)
	cmdtest.StopLoad(t, load)
	load.Abandon()
	for range 2 { // the first of these backups may have begun before the last write
		last.awaitIncrease(t, "last_success_timestamp_seconds")
	}
	if err := last.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	<-last.Exited()
	if last.ExitCode() != 0 {
		t.Errorf("exit status after SIGTERM = %d, want 0", last.ExitCode())
	}
	killedUploadIsRemovedAfterItsLease(t, store, cmdtest.ConfigOf(e.Servers[(leader+1)%3]), prefix)
	r := verified(t, store.URL, location)
	if err := e.Kill(); err != nil {
		t.Fatal(err)
	}
	for i, s := range e.Servers {
		if err := e.Wipe(i); err != nil {
			t.Fatal(err)
		}
		expectS3(t, store.URL, 0, "The znodes match the digest", "restore", cmdtest.ConfigOf(s), "--from", location)
	}
	cmdtest.RestartEnded(t, e)
	cmdtest.HasWrites(t, cmdtest.ReconnectWithZxid(t, strings.Split(e.Addrs(), ","), 0).Server(), load.LogsAfterRestore(wire.Zxid(r.Replay.Zxid)))
	for name, account := range load.RequestLogs() {
		if account.LastAckedZxid() > wire.Zxid(r.Replay.Zxid) {
			t.Errorf("client %s had %v acknowledged, but the backup ends earlier, at %v", name, account.LastAckedZxid(), r.Replay.Zxid)
		}
	}
	text, _ := os.ReadFile(log) // cannot fail: the log was read before
	noCredentials(t, text)
	t.Logf("%d kills, %d failed requests, %d backups, %d files", rounds, proxy.FailedRequests.Load(), bytes.Count(text, []byte("backup published")),
		r.Snapshots+r.Logs)
}

// largeBackup tests a backup that is large enough to need a multipart upload.
func largeBackup(t *testing.T, store *s3test.Server) {
	const location = "s3://" + s3test.Bucket + "/large/백업 1"
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1")
	c, proxy := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)), store.StartFaultyProxy(t)
	for i := range 18 {
		if _, err := c.Create(wait.WithTimeout(t, cmdtest.Timeout), fmt.Sprint("/n", i), bytes.Repeat([]byte{byte(i)}, 1e6), wire.OpenACL,
			wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
	}
	proxy.StripPreconditions.Store(true)
	expectS3(t, proxy.URL, 1, "ignores conditional writes", "backup", cmdtest.ConfigOf(s), "--to", location)
	expectS3(t, store.URL, 1, "refusing to write to", "backup", cmdtest.ConfigOf(s), "--to", "s3://"+s3test.Bucket)
	expectS3(t, store.URL, 1, "is not a backup", "backup", "list", location)
	expectS3(t, store.URL, 0, `"snapshot"`, "backup", cmdtest.ConfigOf(s), "--to", location, "--json")
	if err := c.Delete(wait.WithTimeout(t, cmdtest.Timeout), "/n3", -1); err != nil {
		t.Fatal(err)
	}
	expectS3(t, store.URL, 0, "1 transactions were added", "backup", cmdtest.ConfigOf(s), "--to", location)
	proxy.StripPreconditions.Store(false)
	proxy.FailPercent.Store(40)
	wait.NoError(t, func() error { // a failed S3 request must not be reported as a damaged backup
		status, out := withS3(t, proxy.URL, "backup", "verify", location)
		if strings.Contains(out, "amaged") {
			t.Fatalf("the output reports damage, want none:\n%s", out)
		}
		if status != 0 || proxy.FailedRequests.Load() < 5 {
			return errors.New(out)
		}
		return nil
	})
	expectS3(t, store.URL, 0, "can be restored to zxid", "restore", cmdtest.ConfigOf(s), "--from", location, "--dry-run")
	undo := regexp.MustCompile(`--path /n3 --undo (\S+)`).FindStringSubmatch(expectS3(t, store.URL, 0, "To undo", "log", "/n3", "--data", location))
	expectS3(t, store.URL, 0, "Applied: 1 created", "restore", cmdtest.ConfigOf(s), "--from", location, "--path", "/n3", "--undo", undo[1], "--apply")
	for key, size := range store.Sizes(t, "large/백업 1/transactions/") {
		store.Put(t, key, make([]byte, size))
	}
	expectS3(t, store.URL, 1, "does not match its checksum", "backup", "verify", location)
	expectS3(t, store.URL, 1, "is damaged", "restore", "--from", location, "--dry-run")
}

// releasedBackup checks that a backup written by the last release can be continued, both in its directory and after it
// was copied to a bucket.
func releasedBackup(t *testing.T, store *s3test.Server) {
	released, dir := servertest.ReleasedBinary(t, "a337e7b8"), filepath.Join(t.TempDir(), "backup")
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: released, Config: []string{cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1"}})
	for _, path := range []string{"/a", "/b"} {
		cmdtest.Create(t, cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)), path, wire.ModePersistent)
		if out, err := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), released, "backup", cmdtest.ConfigOf(s), "--to", dir).CombinedOutput(); err != nil {
			t.Fatalf("backup with the released binary: %v: %s", err, out)
		}
	}
	files, _ := filepath.Glob(dir + "/*/*") // cannot fail: the glob pattern is valid
	for _, file := range append(files, dir+"/manifest.json") {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		store.Put(t, "released"+strings.TrimPrefix(file, dir), content)
	}
	if err := s.Stop(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
	s.SetBinary(cmdtest.Binary(t))
	cmdtest.Restart(t, s)
	cmdtest.Create(t, cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)), "/c", wire.ModePersistent)
	for _, location := range []string{dir, "s3://" + s3test.Bucket + "/released"} {
		expectS3(t, store.URL, 0, "transactions were added", "backup", cmdtest.ConfigOf(s), "--to", location)
		if r := verified(t, store.URL, location); r.Replay.FilesWithoutDigest != 2 {
			t.Errorf("%s: files without a digest = %d, want 2", location, r.Replay.FilesWithoutDigest)
		}
	}
}
