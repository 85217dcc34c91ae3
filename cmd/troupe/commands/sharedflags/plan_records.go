package sharedflags

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"troupe/cmd/troupe/data/subtree"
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
	content, err := plan.Encode()
	if err != nil {
		return err
	}
	return durable.Replace(path, 0o600, durable.Content(content))
}

// loadPlanRecord returns the record of a plan, or nil if there is none that matches the id.
func loadPlanRecord(key planKey) *subtree.SavedPlan {
	path := key.path()
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	plan, err := ReadPlan(path)
	if err != nil || plan.Zxid != key.zxid || subtree.PlanID(plan.Decisions) != key.id {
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
	content, err := ReadLimited(f)
	if err != nil {
		return nil, err
	}
	return subtree.ParseSavedPlan(content)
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

// ReadLimited reads an export file. It refuses an oversized file, or a binary stream such as /dev/zero, before reading it.
func ReadLimited(in io.Reader) ([]byte, error) {
	tooLarge := errors.New("the file exceeds 1 GiB: export and import smaller subtrees")
	if f, ok := in.(*os.File); ok {
		if info, err := f.Stat(); err == nil && info.Size() > subtree.MaxFileBytes {
			return nil, tooLarge
		}
	}
	head, err := io.ReadAll(io.LimitReader(in, 1<<20))
	if err != nil {
		return nil, err
	}
	if bytes.Contains(head, []byte{0, 0, 0, 0}) {
		return nil, errors.New("the file is not text: it has NUL bytes")
	}
	content, err := io.ReadAll(io.LimitReader(io.MultiReader(bytes.NewReader(head), in), subtree.MaxFileBytes+1))
	if len(content) > subtree.MaxFileBytes {
		return nil, tooLarge
	}
	return content, err
}
