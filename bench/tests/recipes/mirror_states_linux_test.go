//go:build integration

package recipes

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
)

// files has the contents of files, by relative path.
type files map[string]string

// deployments is the sequence of states that a writer has given /conf. A state is added before it is sent.
type deployments struct {
	mu     sync.Mutex
	states []files
}

func (d *deployments) all() []files {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.states
}

func randomFile(random *rand.Rand) string {
	return fmt.Sprint([]string{"", "sub/"}[random.IntN(2)], random.IntN(8))
}

// write deploys random changes without a pause until ctx ends. The version of /count makes each apply exactly once.
func (d *deployments) write(ctx context.Context, o observer, random *rand.Rand) {
	for number := 1; ctx.Err() == nil; number++ {
		state, value := maps.Clone(d.all()[number-1]), fmt.Sprint(number)
		state["sub/hot"] = value
		ops := []wire.Request{&wire.SetData{Path: "/count", Version: int32(number - 1)},
			&wire.SetData{Path: "/conf/sub/hot", Data: []byte(value), Version: client.AnyVersion}}
		for range 1 + random.IntN(4) {
			name := randomFile(random)
			switch _, exists := state[name]; {
			case !exists:
				ops = append(ops, &wire.Create{Kind: wire.OpCreate, Path: "/conf/" + name, Data: []byte(value), ACL: wire.OpenACL})
			case random.IntN(3) == 0:
				ops = append(ops, &wire.Delete{Path: "/conf/" + name, Version: client.AnyVersion})
				delete(state, name)
				continue
			default:
				ops = append(ops, &wire.SetData{Path: "/conf/" + name, Data: []byte(value), Version: client.AnyVersion})
			}
			state[name] = value
		}
		d.mu.Lock()
		d.states = append(d.states, state)
		d.mu.Unlock()
		for err := errors.ErrUnsupported; err != nil && !errors.Is(err, wire.BadVersion) && o.t.Context().Err() == nil; {
			var conn *client.Conn
			if conn, err = o.Conn(o.t.Context()); err == nil {
				_, err = conn.Multi(o.t.Context(), ops...)
			}
		}
	}
}

// read opens random files until ctx ends. Each result must be that of a state which is no older than the one before.
func (d *deployments) read(ctx context.Context, t *testing.T, dir string, random *rand.Rand) {
	for at := 0; ctx.Err() == nil; {
		name := randomFile(random)
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Error(err)
			return
		}
		states, from := d.all(), at
		for at < len(states) && states[at][name] != string(data) {
			at++
		}
		if at == len(states) {
			t.Errorf("%s has %q, as in no state from %d on", name, data, from)
			return
		}
	}
}

// readFiles reads a directory through its links, without the names that begin with "..".
func readFiles(dir string) (files, error) {
	all := files{}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "..") {
			continue
		}
		data, readErr := os.ReadFile(filepath.Join(dir, e.Name()))
		if !errors.Is(readErr, syscall.EISDIR) {
			all[e.Name()] = string(data)
			err = errors.Join(err, readErr)
			continue
		}
		below, readErr := readFiles(filepath.Join(dir, e.Name()))
		err = errors.Join(err, readErr)
		for name, data := range below {
			all[e.Name()+"/"+name] = data
		}
	}
	return all, err
}

func awaitFiles(t *testing.T, dir string, want files) {
	t.Helper()
	wait.Succeeds(t, "the directory is current", func() error {
		got, err := readFiles(dir)
		if err == nil && !maps.Equal(got, want) {
			err = fmt.Errorf("it has %.500q, want %.500q", fmt.Sprint(got), fmt.Sprint(want))
		}
		return err
	})
}

// checkStates runs a mirror under continuous writes, and causes one fault after each reload. The oracle is the writer's sequence
// of states, both for a concurrent reader and for the copies that the reload command makes.
func checkStates(t *testing.T, servers string, seed uint64, faults ...func()) {
	o := observe(t, servers)
	for _, path := range []string{"/count", "/conf", "/conf/sub"} {
		o.create(path, "")
	}
	o.create("/conf/sub/hot", "0")
	d := deployments{states: []files{{"sub/hot": "0"}}}
	dir, copies := t.TempDir(), t.TempDir()
	startMirror := func() *process {
		return troupe(t, servers, "mirror", "/conf", dir, "--", "sh", "-c",
			`new=$(mktemp -d "$1/..XXXXXX") && cp -rL "$0"/* "$new" && mv -T "$new" "$1/${new##*..}" && echo reloaded`, dir, copies)
	}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	defer stop()
	running.Go(func() { d.write(ctx, o, rand.New(rand.NewPCG(seed, 1))) })
	running.Go(func() { d.read(ctx, t, dir, rand.New(rand.NewPCG(seed, 2))) })
	mirror := startMirror()
	awaitProgress := func() {
		written := len(d.all())
		wait.Until(t, "the mirror has a later state", func() bool {
			data, _ := os.ReadFile(filepath.Join(dir, "sub/hot")) // missing at first
			var number int
			_, err := fmt.Sscan(string(data), &number)
			return err == nil && number >= written
		})
	}
	kill := func() {
		mirror.signal(syscall.SIGKILL)
		mirror.status()
		mirror = startMirror()
	}
	for _, fault := range append(faults, kill) {
		awaitProgress()
		fault()
	}
	awaitProgress()
	stop()
	running.Wait()
	states := d.all()
	awaitFiles(t, dir, states[len(states)-1])
	mirror.line("reloaded")
	mirror.signal(syscall.SIGTERM)
	mirror.expectExit(0, "")
	copied, err := filepath.Glob(filepath.Join(copies, "[^.]*"))
	require.NoError(t, err)
	for _, copy := range copied {
		got, err := readFiles(copy)
		var number int
		_, scanErr := fmt.Sscan(got["sub/hot"], &number)
		require.NoError(t, errors.Join(err, scanErr))
		if !maps.Equal(got, states[number]) {
			t.Errorf("seed %d: a reload has seen %v, but that state was %v", seed, got, states[number])
		}
	}
}

func TestMirrorDirectory_ShowsOnlyStatesThatTheTreeHad(t *testing.T) {
	t.Parallel()
	for seed := range uint64(servertest.Rounds(1, 3)) {
		cluster := inmemory.Ensemble(t, 3)
		expireSessions := func() { cluster.Advance(time.Hour) }
		faults := []func(){expireSessions}
		for _, server := range cluster.Servers {
			faults = append(faults, func() {
				server.Kill()
				server.Restore()
			})
		}
		checkStates(t, cluster.ConnectString(), seed, faults...)
	}
}

func TestMirrorDirectory_ShowsOnlyStatesThatTheTreeHadOnApacheZooKeeper(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	ensemble, err := servers.StartServers(wait.Context(t), servers.ServerSpec{Kind: servers.Apache, Dir: t.TempDir(), ClassPath: servertest.ClassPath(t)}, 3)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, ensemble.Kill()) })
	var addresses []string
	var faults []func()
	for _, server := range ensemble.Servers {
		addresses = append(addresses, server.Addr)
		faults = append(faults, func() { require.NoError(t, errors.Join(server.Kill(), server.Restart(wait.Context(t)))) })
	}
	checkStates(t, strings.Join(addresses, ","), 0, faults...)
}
