//go:build integration

package migratecmd

import (
	"encoding/binary"
	"fmt"
	"hash/adler32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// offlineMachine has the files of a stopped standalone ZooKeeper, whose tree has the znode /old.
type offlineMachine struct {
	*testing.T
	dir, oldConfig, oldData string
	cfg, dataDir            string // Troupe's
	address                 string
	lastZxid                int64
	creates                 int32
}

func newOfflineMachine(t *testing.T) *offlineMachine {
	cfg, dataDir := cmdtest.BackgroundConfig(t) // it stops the server at the end
	c, err := config.LoadPartial(cfg)
	require.NoError(t, err)
	require.NoError(t, os.RemoveAll(c.StateDir()))
	dir := t.TempDir()
	m := &offlineMachine{T: t, dir: dir, oldConfig: dir + "/conf/zoo.cfg", oldData: dir + "/data", cfg: cfg, dataDir: dataDir,
		address: fmt.Sprint("127.0.0.1:", c.ClientPort)}
	m.write(m.oldConfig, fmt.Sprintf("tickTime=2000\ndataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n", m.oldData, c.ClientPort))
	m.log(txn{op: wire.OpCreateSession, session: 7}, txn{op: wire.OpCreate, session: 7, path: "/old"})
	return m
}

func (m *offlineMachine) write(path, content string) {
	require.NoError(m.T, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(m.T, os.WriteFile(path, []byte(content), 0o644))
}

func (m *offlineMachine) read(path string) string {
	content, err := os.ReadFile(path)
	require.NoError(m.T, err)
	return string(content)
}

type txn struct {
	op      wire.OpCode
	session int64
	path    string
	digest  int64 // of the tree after the transaction; 0 for none
}

// log writes what one run of ZooKeeper does: a new log, which ends with zeros.
func (m *offlineMachine) log(txns ...txn) {
	encode := func(values ...any) (b []byte) {
		for _, v := range values {
			if text, is := v.(string); is {
				b = append(binary.BigEndian.AppendUint32(b, uint32(len(text))), text...)
				continue
			}
			var err error
			b, err = binary.Append(b, binary.BigEndian, v)
			require.NoError(m.T, err)
		}
		return b
	}
	path := fmt.Sprintf("%s/version-2/log.%x", m.oldData, m.lastZxid+1)
	log := encode([]byte("ZKLG"), int32(2), int64(0))
	for _, t := range txns {
		m.lastZxid++
		record := encode(t.session, int32(1), m.lastZxid, int64(1), int32(t.op))
		switch t.op {
		case wire.OpCreateSession:
			record = append(record, encode(int32(4000))...)
		case wire.OpCreate:
			m.creates++
			record = append(record, encode(t.path, "value", int32(1), int32(31), "world", "anyone", false, m.creates)...)
		case wire.OpDeleteContainer:
			record = append(record, encode(t.path)...)
		}
		if t.digest != 0 {
			record = append(record, encode(int32(2), t.digest)...)
		}
		log = append(log, encode(int64(adler32.Checksum(record)), int32(len(record)), record, byte('B'))...)
	}
	m.write(path, string(log)+string(make([]byte, 200<<10)))
}

// offline runs the command for a ZooKeeper without JVM flags.
func (m *offlineMachine) offline(status int, text string, flags ...string) {
	m.Helper()
	m.offlineAsPrinted(status, text, append([]string{"--jvm-flags", "none"}, flags...)...)
}

func (m *offlineMachine) offlineAsPrinted(status int, text string, flags ...string) {
	m.Helper()
	cmdtest.Expect(m.T, status, text, append([]string{"takeover", m.cfg, "--offline", m.oldConfig}, flags...)...)
}

// wantServed starts Troupe, checks that it has a znode, and stops it.
func (m *offlineMachine) wantServed(path string) {
	m.Helper()
	cmdtest.Expect(m.T, 0, "", "start", m.cfg)
	cmdtest.Expect(m.T, 0, "value", "cli", "--server", m.address, "get", path)
	cmdtest.Expect(m.T, 0, "", "stop", m.cfg)
}

// files returns the content of all files of both servers.
func (m *offlineMachine) files() map[string]string {
	all := map[string]string{}
	for _, dir := range []string{m.dir, m.dataDir, filepath.Dir(m.cfg)} {
		require.NoError(m.T, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.Type().IsRegular() && !strings.HasSuffix(path, ".jvm-flags") {
				all[path] = m.read(path)
			}
			return nil // Troupe's directory may not exist
		}))
	}
	return all
}

func (m *offlineMachine) wantFiles(want map[string]string) {
	m.Helper()
	if got := m.files(); !maps.Equal(got, want) {
		m.Fatalf("the files have changed: got %q, want %q", slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
	}
}
