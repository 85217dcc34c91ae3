package metadata

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestSaveTruncated_KeepsTheLatestTailsWithinItsBound(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, DirName), 0o700))
	create := func(z wire.Zxid, size int) schema.Record {
		return schema.Record{Zxid: z, Op: wire.OpCreate, Request: &wire.Create{Path: "/of" + z.String(), Data: make([]byte, size)}}
	}
	save := func(tail ...schema.Record) string {
		require.NoError(t, SaveTruncated(dir, nil, tail))
		text, err := TruncatedFile.Read(DirOf(dir, nil))
		require.NoError(t, err)
		if len(text) > maxTruncatedBytes {
			t.Errorf("the file has %d bytes", len(text))
		}
		return text
	}
	save(create(1, 1))
	if text := save(create(1, 1)); strings.Count(text, `"/of0x1"`) != 1 {
		t.Errorf("got %s, want the same tail only once", text)
	}
	const large = maxTruncatedBytes / 2
	if !strings.Contains(save(create(2, large)), `"/of0x1"`) {
		t.Error("an earlier tail is dropped although it fits")
	}
	if err := SaveTruncated(dir, nil, []schema.Record{create(3, large), create(4, large)}); err == nil || !strings.Contains(err.Error(), "from 0x4 on") {
		t.Errorf("got %v, want the first record that is not saved", err)
	}
	text := save()
	for path, want := range map[string]bool{`"/of0x2"`: false, `"/of0x3"`: true, `"/of0x4"`: false} {
		if strings.Contains(text, path) != want {
			t.Errorf("%s is kept: %t, want %t", path, !want, want)
		}
	}
}

func TestSaveTruncated_FailsIfNotEvenTheFirstRecordFits(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, DirName), 0o700))
	huge := schema.Record{Zxid: 1, Op: wire.OpCreate, Request: &wire.Create{Path: "/huge", Data: make([]byte, maxTruncatedBytes)}}
	if err := SaveTruncated(dir, nil, []schema.Record{huge}); err == nil {
		t.Error("got no error, although nothing is saved")
	}
}
