package sharedflags

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"time"

	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/persistence/durable"
	"troupe/wire"
)

// A printed plan is recorded in the temporary directory, which even a service's user can write, until it is applied or
// exceeds one of these limits. Without its record a plan is still safe to apply: see planFlags.newPlan.
const (
	maxPlanRecords   = 20
	maxPlanRecordAge = 7 * 24 * time.Hour
)

func PlanRecordPrefix() string { return fmt.Sprintf("troupe-plan-%d-", os.Getuid()) }

// planKey identifies a plan. Ensembles that were set up alike have plans with the same zxid and id.
type planKey struct {
	clusterID string
	zxid      wire.Zxid
	id        string
}

func (k planKey) path() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("%s%v-%s-%x.json", PlanRecordPrefix(), k.zxid, k.id, crc32.ChecksumIEEE([]byte(k.clusterID))))
}

func storePlanRecord(key planKey, plan *subtree.SavedPlan) error {
	defer removeOldPlanRecords()
	return WritePlan(key.path(), plan)
}

// WritePlan writes a file that only its owner can read, since it may have the data of znodes.
func WritePlan(path string, plan *subtree.SavedPlan) error {
	return durable.Replace(path, 0o600, func(f *os.File) error { return plan.Write(f) })
}

// loadPlanRecord returns the record of a plan, or nil if there is none that matches the id.
func loadPlanRecord(key planKey) *subtree.SavedPlan {
	path := key.path()
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	plan, err := ReadPlan(path)
	if err != nil || plan.Zxid != key.zxid || plan.ID() != key.id {
		return nil
	}
	return plan
}

func ReadPlan(path string) (*subtree.SavedPlan, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return subtree.ParseSavedPlan(f)
}

func removePlanRecord(key planKey) {
	_ = os.Remove(key.path()) // there may be none, and removeOldPlanRecords tries again
}

func removeOldPlanRecords() {
	paths, _ := filepath.Glob(filepath.Join(os.TempDir(), PlanRecordPrefix()+"*.json")) // fails only for a malformed $TMPDIR
	written := make(map[string]time.Time)
	for _, path := range paths {
		if info, err := os.Lstat(path); err == nil {
			written[path] = info.ModTime()
		}
	}
	slices.SortFunc(paths, func(a, b string) int { return written[b].Compare(written[a]) })
	for i, path := range paths {
		if i >= maxPlanRecords || time.Since(written[path]) > maxPlanRecordAge {
			_ = os.Remove(path) // the next plan tries again
		}
	}
}
