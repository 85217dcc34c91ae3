package persistence

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/metadata"
)

// KeptCopies returns the notes of the copies that KeepReplacedData has made in dataDir, each with the copy's present directory.
// After an error, the list may be incomplete.
func KeptCopies(dataDir string) (notes []metadata.CopyNote, err error) {
	dataDir, err = filepath.Abs(dataDir)
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(filepath.Join(dataDir, metadata.DirName)); err != nil { // the copies of an unmounted volume are not deleted
		return nil, err
	}
	entries, err := os.ReadDir(dataDir)
	for _, e := range entries {
		if !e.IsDir() || !strings.HasPrefix(e.Name(), metadata.DirName+replacedSuffixPrefix) {
			continue
		}
		dir := filepath.Join(dataDir, e.Name())
		note, unread := metadata.ReadCopyNote(dir)
		if !errors.Is(unread, diskerr.ErrNewerFormat) {
			err = errors.Join(err, unread)
		}
		// A copy that was put back keeps its note, and a restore may have set it aside again under another name.
		if note != nil && filepath.Base(note.Directory) == e.Name() {
			note.Directory = dir
			notes = append(notes, *note)
		}
	}
	return notes, err
}
