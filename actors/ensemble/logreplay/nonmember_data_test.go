package logreplay

import (
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/ensemble/importer"
	"troupe/persistence"
)

func TestDescribeNonMemberData_KnowsWhereTheFilesOfAnUnusedZooKeeperEnd(t *testing.T) {
	cfg := config.Default()
	cfg.DataDir = t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(cfg.DataDir, "version-2"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(cfg.DataDir, "version-2", "snapshot.0"), nil, 0o600))
	info, err := DescribeNonMemberData(&cfg, persistence.Options{}, false)
	require.NoError(t, err)
	if !info.DataImported || info.ImportZxid == 0 {
		t.Errorf("got %+v, want an import with a known end", info)
	}
}

func TestDescribeNonMemberData_KnowsWhereFilesEndThatItHasImportedBefore(t *testing.T) {
	cfg := config.Default()
	cfg.DataDir = t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(cfg.DataDir, "version-2"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(cfg.DataDir, "version-2", "snapshot.17"), nil, 0o600))
	require.NoError(t, os.WriteFile(importer.RecordPath(&cfg), nil, 0o600))
	info, err := DescribeNonMemberData(&cfg, persistence.Options{}, false)
	require.NoError(t, err)
	if !info.DataImported || !info.IsEmptied || info.ImportZxid != 0x17 {
		t.Errorf("got %+v, want an emptied server whose import ends at 0x17", info)
	}
}

func TestDescribeNonMemberData_IgnoresUnreadableFilesOnlyIfItHasImportedThem(t *testing.T) {
	cfg := config.Default()
	cfg.DataDir = t.TempDir()
	info, err := DescribeNonMemberData(&cfg, persistence.Options{}, false)
	if err != nil || info.DataImported {
		t.Errorf("without files: got %+v and %v, want an empty server", info, err)
	}
	require.NoError(t, os.Mkdir(filepath.Join(cfg.DataDir, "version-2"), 0o700))
	require.NoError(t, os.Symlink("nowhere", filepath.Join(cfg.DataDir, "version-2", "snapshot.17")))
	if _, err := DescribeNonMemberData(&cfg, persistence.Options{}, false); err == nil {
		t.Error("an unreadable snapshot is no error before the first import")
	}
	require.NoError(t, os.WriteFile(importer.RecordPath(&cfg), nil, 0o600))
	if info, err := DescribeNonMemberData(&cfg, persistence.Options{}, false); err != nil || !info.IsEmptied {
		t.Errorf("after an import: got %+v and %v, want an emptied server", info, err)
	}
}
