//go:build integration

package backup

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/remote"
)

// fakeSource returns a backup source whose fake admin server gives the given answers. An answer "ZXID has DATA" is a
// snapshot; with " and more" appended, the connection breaks before the snapshot is complete.
func fakeSource(t *testing.T, answers map[string]string) *backupSource {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, there := answers[strings.TrimPrefix(r.URL.Path, "/")]
		if !there {
			w.WriteHeader(http.StatusInternalServerError)
		}
		if zxid, data, whole := strings.Cut(answer, " has "); whole {
			w.Header().Set("last_zxid", zxid)
			answer = strings.TrimSuffix(data, " and more")
			if answer != data {
				w.Header().Set("Content-Length", fmt.Sprint(len(data)))
			}
		}
		fmt.Fprint(w, answer)
	}))
	t.Cleanup(server.Close)
	return &backupSource{cfg: &config.Config{ClientPort: 2181}, endpoint: remote.Endpoint{Root: server.URL}, auth: "ip"}
}

const confirmedBarrier, unconfirmedBarrier = `{"zxid":"0x7","time_ms":1}`, `{"zxid":"0x5","time_ms":1,"unconfirmed":"no leader"}`

// If a server of the quorum has already purged the needed log, the backup copies that server's snapshot rather than the
// log of a server that may lag behind.
func TestFailover_UsesUnconfirmedServerOnlyIfThereIsNoOther(t *testing.T) {
	behind := fakeSource(t, map[string]string{"configuration": `{"client_port":2181}`, "backup_barrier": unconfirmedBarrier})
	current := fakeSource(t, map[string]string{"configuration": `{"client_port":2181}`, "backup_barrier": confirmedBarrier})
	k := &run{servers: []*backupSource{behind, current}}
	var asked []*backupSource
	log := func(context.Context) error {
		asked = append(asked, k.backupSource)
		return &logGapError{why: "it is gone"}
	}
	err := k.tryEachServer(t.Context(), log)
	if _, gone := errors.AsType[*logGapError](err); !gone || allLackLog(err) || !slices.Equal(asked, []*backupSource{current}) {
		t.Errorf("got %v after asking %d servers; want a gap that is not certain, from the confirmed server alone", err, len(asked))
	}
	k = &run{servers: []*backupSource{behind, fakeSource(t, nil)}}
	if err := k.tryEachServer(t.Context(), func(context.Context) error { return nil }); err != nil || k.backupSource != behind {
		t.Errorf("without a confirmed server: got %v, want the unconfirmed one to be used", err)
	}
}

// The own server may accept a backup that other members refuse. If their refusal hid that the own server lacks the log,
// the backup would never take the snapshot from which it can continue.
func TestFailover_OnlyTheOwnServersRefusalEndsTheSearch(t *testing.T) {
	accepting := func() *backupSource {
		return fakeSource(t, map[string]string{"configuration": `{"client_port":2181}`, "backup_barrier": confirmedBarrier})
	}
	refusing := &backupSource{cfg: new(config.Config), connectErr: &authError{errors.New("not authorized")}}
	asked := 0
	lacksLog := func(context.Context) error {
		asked++
		return &logGapError{why: "it is gone"}
	}
	err := (&run{servers: []*backupSource{refusing, accepting()}}).tryEachServer(t.Context(), lacksLog)
	if !IsAuthError(err) || asked != 0 {
		t.Errorf("the own server refuses: got %v after asking %d servers, want its refusal at once", err, asked)
	}
	err = (&run{servers: []*backupSource{accepting(), refusing, accepting()}}).tryEachServer(t.Context(), lacksLog)
	if _, gone := errors.AsType[*logGapError](err); !gone || asked != 2 {
		t.Errorf("another member refuses: got %v after asking %d servers, want a gap after asking 2", err, asked)
	}
}

// TestNewBackup_RemovesPartialSnapshot: if one server fails in the middle of a snapshot and another sends its own, the backup has only the latter.
func TestNewBackup_RemovesPartialSnapshot(t *testing.T) {
	answers := map[string]string{"configuration": `{"client_port":2181,"error":null}`, "voting_view": `{"current_config":{},"error":null}`,
		"backup_barrier": confirmedBarrier, "snapshot": "0x7 has a part and more"}
	broken := fakeSource(t, answers)
	answers = map[string]string{"configuration": answers["configuration"], "voting_view": answers["voting_view"],
		"backup_barrier": confirmedBarrier, "snapshot": "0x8 has all"}
	to := filepath.Join(t.TempDir(), "backup")
	if _, err := takeFrom(t.Context(), []*backupSource{broken, fakeSource(t, answers)}, Options{Store: &Store{storage: dirStorage(to)}}); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(to, snapshotDir, "*"))
	if err != nil || len(files) != 1 || filepath.Base(files[0]) != "snapshot.8" {
		t.Errorf("snapshots = %v, %v, want only snapshot.8", files, err)
	}
}

// Two first backups to one directory race. The slower one must leave the finished backup unchanged.
func TestNewBackup_KeepsConcurrentlyCompletedBackup(t *testing.T) {
	to, m := sampleBackup(t)
	k := &run{Store: &Store{storage: dirStorage(to)}, servers: []*backupSource{fakeSource(t, nil)}}
	if err := k.createDirectory(t.Context()); !errors.Is(err, errConflict) {
		t.Errorf("got %v, want a conflict", err)
	}
	if _, _, err := m.rebuild(dirStorage(to), m.Zxid); err != nil {
		t.Error(err)
	}
}

// A remote server may report another dataDir than the zoo.cfg has. For the local server, that is an error.
func TestCheck_RemoteServerMayHaveOtherDataDir(t *testing.T) {
	servers := []membership.Server{{ID: 1, Host: "zk1"}, {ID: 2, Host: "zk2"}}
	cfg := &config.Config{MyID: 1, Servers: servers, DataDir: "/data/1", Admin: config.Admin{Enabled: true, Snapshot: true, Port: 8080}}
	all, err := newSources(cfg, new(Options))
	if err != nil || len(all) != 2 {
		t.Fatalf("got %v, %v, want two sources", all, err)
	}
	for i, want := range []string{"belongs to a different server", ""} {
		all[i].endpoint = fakeSource(t,
			map[string]string{"configuration": fmt.Sprintf(`{"server_id":%d,"client_port":0,"data_dir":"/data/other","error":null}`, i+1)}).endpoint
		if err := all[i].check(t.Context()); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("server %d: check = %v, want %q", i+1, err, want)
		}
	}
}

// A user who cannot read myid gets the server id from the admin server. The admin server of another ensemble is
// refused.
func TestCheck_LearnsServerIDWithoutMyid(t *testing.T) {
	for port, right := range map[int]bool{2182: true, 2999: false} {
		s := fakeSource(t, map[string]string{"configuration": fmt.Sprintf(`{"server_id":2,"client_port":%d,"error":null}`, port)})
		s.cfg = &config.Config{Servers: []membership.Server{{ID: 1, Host: "zk1", ClientPort: 2181}, {ID: 2, Host: "zk2", ClientPort: 2182}}}
		if err := s.check(t.Context()); (err == nil) != right || s.cfg.MyID != 2 {
			t.Errorf("port %d: got server id %d, error %v; want id 2, and success = %t", port, s.cfg.MyID, err, right)
		}
	}
}

// A user who cannot read myid can still name the zoo.cfg files of several servers on one machine.
func TestNewSources_AcceptsSeveralConfigsWithoutMyid(t *testing.T) {
	at := func(port int) *config.Config {
		return &config.Config{Servers: []membership.Server{{ID: 1, Host: "localhost"}, {ID: 2, Host: "localhost"}},
			Admin: config.Admin{Enabled: true, Snapshot: true, Port: port}}
	}
	if all, err := newSources(at(8081), &Options{OtherServers: []*config.Config{at(8082)}}); err != nil || len(all) != 2 {
		t.Errorf("got %d sources, error %v; want 2", len(all), err)
	}
}

// The zoo.cfg's own server receives the password even if it could not sync with its leader. A server on another machine
// never receives it in clear text.
func TestFailover_SendsNoCleartextPasswordToRemoteServer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"server_id":1,"client_port":2181,"unconfirmed":"no leader"}`)
	}))
	defer server.Close()
	at := func(host string) *backupSource {
		return &backupSource{cfg: &config.Config{ClientPort: 2181, Admin: config.Admin{Address: host}}, endpoint: remote.Endpoint{Root: server.URL}, auth: "digest super:secret"}
	}
	own, other := at("zk1.example"), at("zk2.example")
	other.isRemote = true
	for _, servers := range [][]*backupSource{{own}, {own, other}} {
		own.close()
		k := &run{servers: servers}
		var asked []*backupSource
		err := k.tryEachServer(t.Context(), func(context.Context) error { asked = append(asked, k.backupSource); return nil })
		if err != nil || len(asked) != 1 || asked[0] != own || other.barrier != nil {
			t.Errorf("with %d servers: error %v, asked %v; want only the zoo.cfg's own server asked", len(servers), err, asked)
		}
	}
}

// TestNewSources_RemoteServersGetNoCleartextPassword: a password is not sent to another machine as plain text, even if the user names the zoo.cfg of its
// server.
func TestNewSources_RemoteServersGetNoCleartextPassword(t *testing.T) {
	servers := []membership.Server{{ID: 1, Host: "zk1", QuorumPort: 1}, {ID: 2, Host: "zk2", QuorumPort: 2}, {ID: 3, Host: "zk3", QuorumPort: 3}}
	at := func(id int, address string) *config.Config {
		return &config.Config{MyID: servers[id-1].ID, Servers: servers, Admin: config.Admin{Enabled: true, Snapshot: true, Port: 8080 + id, Address: address}}
	}
	all, err := newSources(at(1, "203.0.113.1"),
		&Options{Auth: "digest:super:secret", OtherServers: []*config.Config{at(2, "203.0.113.2"), at(3, "127.0.0.1")}})
	if err != nil || len(all) != 3 {
		t.Fatalf("got %v, %v, want three sources", all, err)
	}
	for i, want := range []bool{false, true, false} {
		if got := all[i].isRemote && all[i].exposesPassword(); got != want {
			t.Errorf("server %d: does not get the password: %v", i+1, got)
		}
	}
}
