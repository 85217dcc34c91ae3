package persistence

import (
	"errors"
	"time"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/wal"
	"troupe/wire"
)

// DamagedDataInfo is the cluster id and the commit point that can still be read from damaged files.
type DamagedDataInfo struct {
	ClusterID     string    // "" for a standalone server, or if it is unknown
	CommittedZxid wire.Zxid // the last zxid that the files show to be committed
	Empty         bool      // the log is known to have had no records
}

// InspectDamagedData reads the provenance of damaged data from the high watermark or, without one, from the log. It changes
// nothing.
func InspectDamagedData(dataDir, dataLogDir string) DamagedDataInfo {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	p := h.likelyGeneration()
	w := h.bindingWatermark(p)
	ensemble, committed := wal.ReadClusterIDAndCommitted(h.directories(p).Log, w)
	return DamagedDataInfo{ClusterID: ensemble, CommittedZxid: committed, Empty: w != nil && w.LastZxid == 0 && w.Committed == 0}
}

// SalvagePlan is the longest history that can be rebuilt from a server's damaged files.
type SalvagePlan struct {
	*wal.SalvagePlan
	home       dataDirs
	generation generation
}

// PlanSalvage determines the longest history that can be rebuilt from damaged files, and changes nothing. The callback
// loads the snapshot in a directory, and returns its zxid.
func PlanSalvage(dataDir, dataLogDir string, verify func(stateDir string) (wire.Zxid, error)) (*SalvagePlan, error) {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	s := &SalvagePlan{home: h, generation: h.likelyGeneration()}
	d := h.directories(s.generation)
	checkpoint, err := verify(d.Snapshot)
	if err != nil && !errors.Is(err, diskerr.ErrDamaged) {
		return nil, err
	}
	s.SalvagePlan = wal.PlanSalvage(d.Log, checkpoint, err == nil, h.bindingWatermark(s.generation))
	return s, nil
}

// Apply replaces the server's data by the salvaged history, and returns the directory in dataDir that has the previous
// files. No process may have the data open. An ensemble member votes with the result as if it had lost nothing.
func (s *SalvagePlan) Apply(member bool, now time.Time) (dir string, err error) {
	h := s.home
	unlock, err := h.lockForRepair()
	if err != nil {
		return "", err
	}
	defer unlock()
	if h.likelyGeneration() != s.generation {
		return "", diskerr.InUse(h.data, errors.New("another process replaced the data during the repair"))
	}
	dir, err = h.replace(damagedPrefix, now, func(d Directories) error {
		if s.CheckpointZxid != 0 {
			if err := linkTree(h.directories(s.generation).Snapshot, d.Snapshot); err != nil {
				return err
			}
		}
		state, err := OpenSnapshot(d.Snapshot, Options{})
		if err != nil {
			return err
		}
		if err := state.Close(); err != nil {
			return err
		}
		return s.Rebuild(d.Log, member)
	})
	if err != nil {
		return dir, err
	}
	return dir, h.removeDamagedSideFiles(true)
}
