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

// watermarkFile is the name of the file that records how far the log has been synced. It sorts before "log", so tools
// that copy files in name order copy it first, and the copied watermark is never ahead of the copied log.
const watermarkFile = "high-watermark"

func (dd dataDirs) watermarkPath() string { return filepath.Join(dd.log, watermarkFile) }

// Watermark returns the path of the high-watermark file beside the log.
func (d Directories) Watermark() string { return filepath.Join(filepath.Dir(d.Log), watermarkFile) }

// readWatermark returns the high watermark of generation p, or of any generation if p is 0. It returns nil, and no
// error, if the file is missing, damaged or of a later version: that says nothing about the log.
func (dd dataDirs) readWatermark(p generation) (*wal.Watermark, error) {
	b, err := dd.files.ReadFile(dd.watermarkPath())
	if errors.Is(err, fs.ErrNotExist) || diskerr.IsCorrupted(err) {
		return nil, nil
	}
	if err != nil {
		return nil, diskerr.WrapRead(dd.log, err)
	}
	w := wal.DecodeWatermark(b)
	if w == nil {
		return nil, nil
	}
	if p == 0 || generation(w.Generation) == p {
		return w, nil
	}
	return nil, nil
}

// removeWatermark removes the watermark of generation p, whose number is about to be used for other data.
func (dd dataDirs) removeWatermark(p generation) error {
	if w, err := dd.readWatermark(p); w == nil {
		return err
	}
	return errors.Join(dd.files.RemoveAll(dd.watermarkPath()), dd.files.SyncDir(dd.log))
}

// CheckMembershipFileExists returns an ErrDamaged if the high watermark shows that these data once had a membership
// file. Call it when an ensemble member's data lack that file.
func CheckMembershipFileExists(dataDir, dataLogDir string) error {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	w, err := h.readWatermark(0)
	if w != nil && w.HadMembershipFile {
		return diskerr.NewDamageError(h.data, diskerr.Corruptf("file %s is missing, or older than the data", metadata.MembershipFile.Name))
	}
	return err
}

// bindingWatermark returns the high watermark that applies to the log of generation p, or nil if there is no valid one.
func (dd dataDirs) bindingWatermark(p generation) *wal.Watermark {
	w, _ := dd.readWatermark(p) // an unreadable watermark says nothing about the log
	if manifest, err := ldb.FindManifest(dd.directories(p).Log); w != nil && err == nil && w.SupersededBy(manifest) {
		return nil
	}
	return w
}

// watermarkerFor returns the WatermarkTracker for the log of generation p. It reads the watermark before the log is opened,
// so that the watermark is not ahead of the log even in a read-only view of a running server.
func (dd dataDirs) watermarkerFor(p generation, o Options) (*wal.WatermarkTracker, error) {
	if !o.hasOSStorage() && o.Files == nil {
		return nil, nil // no watermark: the log is in a custom storage, not beside the watermark file
	}
	found, err := dd.readWatermark(p)
	if o.Files == nil && found == nil && err == nil { // create dataDir/troupe before the watermark, or dataDir would later look like an unmounted volume
		if err := durable.MakeDir(dd.data); err != nil {
			return nil, diskerr.WrapOpen(dd.data, err)
		}
	}
	stored, _ := metadata.MembershipOf(filepath.Dir(dd.data), o.Files) // ignore the error: a damaged membership file is reported elsewhere
	hadMembershipFile := found != nil && found.HadMembershipFile
	next := wal.Watermark{Generation: uint32(p), HadMembershipFile: stored.ServerID != 0 || hadMembershipFile}
	return wal.NewWatermarkTracker(dd.watermarkPath(), o.storage(), found, next), err
}
