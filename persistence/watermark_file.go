package persistence

import (
	"errors"
	"io/fs"
	"path/filepath"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/metadata"
	"troupe/persistence/wal"
)

// watermarkFile sorts before "log", so that tools which copy in name order copy it first, and keep the invariant.
const watermarkFile = "high-watermark"

func (h dataDirs) watermarkPath() string { return filepath.Join(h.log, watermarkFile) }

// readWatermark returns the watermark of generation p, or nil. One that is missing, damaged or of a later version proves
// nothing, and is no fault of the log. With p 0, any generation fits.
func (h dataDirs) readWatermark(p generation) (*wal.Watermark, error) {
	b, err := h.files.ReadFile(h.watermarkPath())
	if errors.Is(err, fs.ErrNotExist) || diskerr.IsCorrupted(err) {
		return nil, nil
	}
	if err != nil {
		return nil, diskerr.WrapRead(h.log, err)
	}
	if w := wal.DecodeWatermark(b); w != nil && (p == 0 || generation(w.Generation) == p) {
		return w, nil
	}
	return nil, nil
}

// removeWatermark removes the watermark of generation p, whose number is about to be used for other data.
func (h dataDirs) removeWatermark(p generation) error {
	if w, err := h.readWatermark(p); w == nil {
		return err
	}
	return errors.Join(h.files.RemoveAll(h.watermarkPath()), h.files.SyncDir(h.log))
}

// CheckMembershipFileExists is for data of an ensemble that have no membership beside them. It returns an ErrDamaged if they
// once had.
func CheckMembershipFileExists(dataDir, dataLogDir string) error {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	w, err := h.readWatermark(0)
	if w != nil && w.WasMember {
		return diskerr.NewDamageError(h.data, diskerr.BadBytes("file %s is missing, or older than the data", metadata.MembershipFile.Name))
	}
	return err
}

// bindingWatermark returns the watermark that the log of generation p must reach, or nil.
func (h dataDirs) bindingWatermark(p generation) *wal.Watermark {
	w, _ := h.readWatermark(p) // an unreadable one proves nothing
	if manifest, err := ldb.CurrentManifest(h.directories(p).Log); w != nil && err == nil && w.SupersededBy(manifest) {
		return nil
	}
	return w
}

// watermarkerFor reads the watermark. It does so before the log is read, so that the watermark is not ahead of the log
// in a view of a running server either.
func (h dataDirs) watermarkerFor(p generation, o Options) (*wal.Watermarker, error) {
	if o.Open != nil && o.Files == nil {
		return nil, nil // the log is not where the watermark would be
	}
	found, err := h.readWatermark(p)
	if o.Files == nil && found == nil && err == nil { // a watermark without this directory means that dataDir is not mounted
		if err := durable.MakeDir(h.data); err != nil {
			return nil, diskerr.WrapOpen(h.data, err)
		}
	}
	stored, _ := metadata.MembershipOf(filepath.Dir(h.data), o.Files) // damage in it is found elsewhere
	next := wal.Watermark{Generation: uint32(p), WasMember: stored.ServerID != 0 || found != nil && found.WasMember}
	return wal.NewWatermarker(h.watermarkPath(), o.storage(), found, next), err
}
