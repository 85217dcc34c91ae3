//go:build integration

package power

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/internal/disk"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// withBackups returns a server with backups enabled, and the backup directory.
func withBackups(t *testing.T) (*site, string) {
	t.Helper()
	s := newSite(t, 1, "admin.enableServer=true", "admin.serverAddress=127.0.0.1")
	s.set(0, fmt.Sprint("admin.serverPort=", s.ports[0][3]))
	return s, s.path(0, "var/backups/troupe")
}

func (s *site) backUp(to string, more ...string) {
	s.Helper()
	_, err := s.troupe(append([]string{"backup", s.zooCfg(0), "--to", to}, more...)...)
	require.NoError(s.T, err)
}

var restoredZxid = regexp.MustCompile(`has the backup of zxid (0x[0-9a-f]+)`)

// restore replaces the server's data with a backup, and returns the restored zxid.
func (s *site) restore(from string) (wire.Zxid, error) {
	out, err := s.troupe("restore", s.zooCfg(0), "--from", from, "--replace")
	m := restoredZxid.FindStringSubmatch(out)
	if err != nil || m == nil {
		return 0, errors.Join(err, fmt.Errorf("the restore names no zxid: %q", out))
	}
	zxid, err := strconv.ParseInt(m[1], 0, 64)
	return wire.Zxid(zxid), err
}

// TestBackup_SurvivesPowerLoss takes a full backup, an incremental one, and another full one. After the power loss, the
// directory holds the last completed backup, or the next.
func TestBackup_SurvivesPowerLoss(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s, to := withBackups(t)
	s.mount()
	require.NoError(s.T, s.start(0))
	s.write(0)
	var from int
	var ended []time.Time
	var least []wire.Zxid // the lowest zxid that each backup may have
	for i, more := range [][]string{nil, nil, {"--whole"}} {
		s.awaitWrites(3)
		least = append(least, s.load.Writers[0].RequestLog().LastAckedZxid())
		s.backUp(to, more...)
		if i == 0 {
			from = s.steps()
		}
		ended = append(ended, time.Now())
	}
	s.awaitWrites(1)
	s.simulateLosses(powerLossPlan{from: from, defaultCount: 1, check: func(c powerLoss) error {
		require.NoError(s.T, os.RemoveAll(s.path(0, "data")))
		zxid, err := s.restore(to)
		if err == nil {
			err = s.start(0)
		}
		for i := range ended {
			if err == nil && ended[i].Before(c.at) && zxid < least[i] {
				err = fmt.Errorf("the directory has zxid %v, and backup %d had %v or more", zxid, i+1, least[i])
			}
		}
		if err != nil {
			return err
		}
		return s.checkTrees(s.load.LogsAfterRestore(zxid), 0)
	}})
}

func TestRestore_SurvivesPowerLoss(t *testing.T)                   { testRestore(t, "data") }
func TestRestore_SurvivesPowerLossWithSeparateLogDir(t *testing.T) { testRestore(t, "log") }

// testRestore simulates power losses while a server's data are replaced by a backup and the server starts. Afterwards
// the server must have the backup, and a second restore must bring the earlier data back. If the power fails before the
// command has ended, the server may have the earlier data instead.
func testRestore(t *testing.T, logDir string) {
	s, backup := withBackups(t)
	s.set(0, "dataLogDir="+s.path(0, logDir))
	require.NoError(s.T, s.start(0))
	s.write(0)
	s.awaitWrites(3)
	s.backUp(backup)
	s.awaitWrites(3)
	require.NoError(s.T, s.load.Stop())
	s.halt()
	s.mount()
	zxid, err := s.restore(backup)
	require.NoError(s.T, err)
	ended := time.Now()
	require.NoError(s.T, s.start(0))
	require.NoError(s.T, s.checkTrees(s.load.LogsAfterRestore(zxid), 0))
	s.simulateLosses(powerLossPlan{defaultCount: 1, always: "^rename troupe ", check: func(c powerLoss) error {
		err := s.start(0)
		if err != nil || c.at.Before(ended) && s.checkTrees(s.load.RequestLogs(), 0) == nil {
			return err
		}
		if err := s.checkTrees(s.load.LogsAfterRestore(zxid), 0); err != nil {
			return err
		}
		return s.checkUndoRestore()
	}})
}

// checkUndoRestore restores the data that a restore has moved aside, and checks that they have every acknowledged write.
func (s *site) checkUndoRestore() error {
	aside, err := filepath.Glob(s.path(0, "data", "troupe.before-*"))
	if len(aside) != 1 {
		return errors.Join(err, fmt.Errorf("the directories with replaced data are %q, want exactly one", aside))
	}
	s.kill(0)
	if _, err := s.restore(aside[0]); err != nil {
		return err
	}
	if err := s.start(0); err != nil {
		return err
	}
	return s.checkTrees(s.load.LogsAfterRestore(math.MaxInt64), 0)
}

// TestExport_SurvivesPowerLoss: once 'troupe export' has returned, the ZooKeeper files that it wrote are durable.
func TestExport_SurvivesPowerLoss(t *testing.T) {
	s := newSite(t, 1)
	require.NoError(s.T, s.start(0))
	require.NoError(s.T, s.running[0].Stop(wait.WithTimeout(s.T, waitTimeout)))
	s.mount()
	_, err := s.troupe("export", s.zooCfg(0), "--to", filepath.Join(s.root(), "old/data"))
	require.NoError(s.T, err)
	r := s.unmount()
	written, left := r.ImageAfterPowerLoss(len(r.Steps), disk.LoseNothing), r.ImageAfterPowerLoss(len(r.Steps), disk.LoseAll)
	if _, there := written["old/data/version-2/currentEpoch"]; !there {
		t.Fatalf("the export wrote these files, want currentEpoch among them:\n%v", written)
	}
	for name, f := range written {
		if other, there := left[name]; strings.HasPrefix(name, "old") && (!there || !bytes.Equal(f.Data, other.Data)) {
			t.Errorf("the exported file %s does not survive a power loss", name)
		}
	}
}
