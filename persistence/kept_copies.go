package persistence

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/metadata"
)

// KeptCopies returns the notes of the copies that KeepReplacedData has made in dataDir, each with the copy's present directory.
// After an error, the list may be incomplete.
func KeptCopies(dataDir string, files durable.FileSystem) (notes []metadata.CopyNote, err error) {
	dataDir, err = filepath.Abs(dataDir)
	if err != nil {
		return nil, err
	}
	files = durable.OrOS(files)
	if isMounted, err := files.Exists(filepath.Join(dataDir, metadata.DirName)); !isMounted { // the copies of an unmounted volume are not deleted
		return nil, cmp.Or(err, fs.ErrNotExist)
	}
	names, err := files.ReadDir(dataDir)
	for _, name := range names {
		if !strings.HasPrefix(name, metadata.DirName+replacedSuffixPrefix) {
			continue
		}
		dir := filepath.Join(dataDir, name)
		note, unread := metadata.ReadCopyNote(dir)
		if !errors.Is(unread, diskerr.ErrNewerFormat) && !errors.Is(unread, syscall.ENOTDIR) { // as for an archive of a copy
			err = errors.Join(err, unread)
		}
		// A copy that was put back keeps its note, and a restore may have set it aside again under another name.
		if note != nil && filepath.Base(note.Directory) == name {
			note.Directory = dir
			notes = append(notes, *note)
		}
	}
	return notes, err
}
