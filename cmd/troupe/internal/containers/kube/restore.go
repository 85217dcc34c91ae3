package kube

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"troupe/cmd/troupe/internal/data/backup"
	"troupe/persistence/durable"
)

// RestoreAnnotation is the StatefulSet annotation that commits a staged restore. A starting pod carries out its staged
// restore if the annotation has that restore's id. Since it is stored outside the pods, a restore can be cancelled
// while no container runs.
const RestoreAnnotation = "troupe/restore"

// RestorePlan is a restore that has been validated.
type RestorePlan struct {
	// ID identifies the backup and the zxid to restore. Pods with equal ids restore the same state.
	ID string `json:"id"`
	// Args are the flags for 'troupe restore'.
	Args []string `json:"args"`
	// Point are the flags with which 'restore.sh stage' selects the same state in another pod.
	Point []string `json:"point,omitempty"`
}

// RestoreStatus is the output of 'restore.sh status --json'.
type RestoreStatus struct {
	Staged  *RestorePlan `json:"staged"`
	Applied string       `json:"applied"` // the id of the last staged restore, if it was carried out
}

// RestoreStagingDir is the directory with a pod's staged restore.
//
// Invariant: the directory has a RestorePlan only if the backup to restore is complete and validated.
type RestoreStagingDir string

func (s RestoreStagingDir) planPath() string { return filepath.Join(string(s), "plan.json") }

// BackupDir returns the directory with the unpacked backup.
func (s RestoreStagingDir) BackupDir() string { return filepath.Join(string(s), "backup") }

// RestorePlan returns the staged restore, or nil.
func (s RestoreStagingDir) RestorePlan() (*RestorePlan, error) {
	text, err := os.ReadFile(s.planPath())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	p := &RestorePlan{}
	if err := json.Unmarshal(text, p); err != nil {
		return nil, fmt.Errorf("%s: %w", s.planPath(), err)
	}
	return p, nil
}

// Save writes the restore plan to the staging directory.
func (s RestoreStagingDir) Save(p RestorePlan) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	if err := durable.MkdirAll(string(s), 0o700); err != nil {
		return err
	}
	return durable.WriteFile(s.planPath(), text, 0o600)
}

func (s RestoreStagingDir) appliedPath() string { return filepath.Join(string(s), "applied") }

// Status returns what is staged, or was applied last.
func (s RestoreStagingDir) Status() (RestoreStatus, error) {
	plan, err := s.RestorePlan()
	if plan != nil || err != nil {
		return RestoreStatus{Staged: plan}, err
	}
	id, err := os.ReadFile(s.appliedPath())
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return RestoreStatus{Applied: string(id)}, err
}

// MarkApplied replaces the staged restore by the record that it was carried out.
func (s RestoreStagingDir) MarkApplied(id string) error {
	if err := durable.WriteFile(s.appliedPath(), []byte(id), 0o600); err != nil {
		return err
	}
	return errors.Join(s.removePlan(), os.RemoveAll(s.BackupDir()))
}

// Clear removes the staged restore. It durably removes the plan first, so that a crash cannot cause the restore to be
// repeated.
func (s RestoreStagingDir) Clear() error {
	if err := s.removePlan(); err != nil {
		return err
	}
	return os.RemoveAll(string(s))
}

func (s RestoreStagingDir) removePlan() error {
	if err := os.Remove(s.planPath()); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return durable.SyncDir(string(s))
}

// Unpack extracts an archive of ExportBackup into BackupDir, and returns a hash of its files.
func (s RestoreStagingDir) Unpack(archive io.Reader) (hash []byte, err error) {
	if err := os.MkdirAll(s.BackupDir(), 0o700); err != nil {
		return nil, err
	}
	sum := sha256.New()
	for r := tar.NewReader(archive); ; {
		h, err := r.Next()
		switch {
		case err == io.EOF:
			return sum.Sum(nil), nil
		case err != nil:
			return nil, fmt.Errorf("standard input is not a complete tar archive: %w", err)
		case h.Typeflag == tar.TypeDir:
			continue
		case h.Typeflag != tar.TypeReg || !filepath.IsLocal(h.Name):
			return nil, fmt.Errorf("invalid backup archive: the entry %q is not a regular file, or its path leads outside the archive", h.Name)
		}
		fmt.Fprintf(sum, "%q %d\n", h.Name, h.Size)
		if err := extract(filepath.Join(s.BackupDir(), h.Name), io.TeeReader(r, sum)); err != nil {
			return nil, fmt.Errorf("extracting %q: %w", h.Name, err)
		}
	}
}

func extract(path string, content io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Sync(), f.Close())
}

// ExportBackup writes a backup directory as a tar archive. It holds the lock of each timeline, so no backup changes it.
func ExportBackup(dir string, out io.Writer) error {
	timelines, err := filepath.Glob(filepath.Join(dir, "timelines", "*"))
	if err != nil {
		return err
	}
	for _, timeline := range append([]string{dir}, timelines...) {
		unlock, err := backup.LockShared(timeline)
		if errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("this pod has no backup to export: %w", err)
		}
		if err != nil {
			return err
		}
		defer unlock()
	}
	w := tar.NewWriter(out)
	return errors.Join(w.AddFS(os.DirFS(dir)), w.Close())
}
