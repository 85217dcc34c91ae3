//go:build integration

package volumes

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/telemetry/logfile"
	"troupe/persistence"
	"troupe/persistence/durable"
	"troupe/wire"
	"troupe/wire/schema"
)

// The scrub, 'troupe check' or a copy of the files may be reading a segment when it is trimmed.
func TestTrim_OutlastsAReaderOfTheSegment(t *testing.T) {
	onEachVolume(t, func(t *testing.T, dir string) {
		s, _, err := persistence.OpenStore(dir, "", persistence.Options{SegmentBytes: 16 << 10})
		require.NoError(t, err)
		last := wire.MakeZxid(1, 0)
		for range 20 {
			last++
			require.NoError(t, s.Append([]schema.Entry{{Zxid: last, Data: make([]byte, 4<<10)}}, last-1))
		}
		segment := filepath.Join(s.Log().Dir(), "segment.1")
		journals, err := filepath.Glob(filepath.Join(segment, "*.log"))
		if err != nil || len(journals) == 0 {
			t.Fatalf("%s has no journal (%v)", segment, err)
		}
		reader, err := os.Open(journals[0])
		require.NoError(t, err)
		require.NoError(t, s.Trim(last-1))
		require.NoError(t, reader.Close())
		await(t, "a later trim has removed the segment", func() bool {
			require.NoError(t, s.Trim(last-1))
			_, err := os.Stat(segment)
			return os.IsNotExist(err)
		})
		require.NoError(t, s.Close())
	})
}

// Commands read the small files that a running server or backup replaces.
func TestWriteFile_OutlastsAReaderOfThePreviousContent(t *testing.T) {
	onEachVolume(t, func(t *testing.T, dir string) {
		path := filepath.Join(dir, "file")
		require.NoError(t, durable.WriteFile(path, []byte("old"), 0o600))
		reader, err := os.Open(path)
		require.NoError(t, err)
		closed := make(chan error, 1)
		time.AfterFunc(500*time.Millisecond, func() { closed <- reader.Close() })
		require.NoError(t, durable.WriteFile(path, []byte("new"), 0o600))
		require.NoError(t, <-closed)
		if content, err := os.ReadFile(path); err != nil || string(content) != "new" {
			t.Errorf("content = %q (%v), want the new one", content, err)
		}
	})
}

// By default, the server's own log is in dataDir. It is renamed while it is open.
func TestLogFile_Rotates(t *testing.T) {
	onEachVolume(t, func(t *testing.T, dir string) {
		path := filepath.Join(dir, "server.log")
		f, err := logfile.Open(path)
		require.NoError(t, err)
		require.NoError(t, os.Truncate(path, logfile.MaxSize))
		_, err = f.Write([]byte("line\n"))
		require.NoError(t, err)
		await(t, "the full file is compressed and removed", func() bool {
			entries, err := os.ReadDir(dir)
			return err == nil && len(entries) == 2 && filepath.Ext(entries[0].Name()) == ".gz"
		})
		require.NoError(t, f.Close())
		if content, err := os.ReadFile(path); err != nil || string(content) != "line\n" {
			t.Errorf("the new file has %.20q (%v), want the last line", content, err)
		}
	})
}

func TestOpen_RefusesFilesThatAnotherMachineHasOpen(t *testing.T) {
	onEachVolume(t, func(t *testing.T, dir string) {
		s, _, err := persistence.OpenStore(dir, "", persistence.Options{})
		require.NoError(t, err)
		if _, _, err := persistence.OpenStore(onOtherMachine(dir), "", persistence.Options{}); !errors.Is(err, persistence.ErrInUse) {
			t.Errorf("OpenStore = %v, want %v", err, persistence.ErrInUse)
		}
		require.NoError(t, s.Close())
	})
}
