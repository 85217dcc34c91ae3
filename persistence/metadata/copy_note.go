package metadata

import (
	"encoding/json"
	"fmt"

	"troupe/persistence/durable"
	"troupe/wire/peermsg"
)

// copyNoteFile is in a directory troupe.before-<time> that a leader's snapshot has caused, and has a CopyNote as one line of
// JSON. Older copies have none.
var copyNoteFile = File{Name: "kept", description: "why a copy of the data is kept"}

// CopyNote describes a copy of replaced data.
type CopyNote struct {
	peermsg.KeptCopy
	LogDirectory string `json:"log_directory,omitempty"` // has the copy's log, if dataLogDir is set
}

// ReadCopyNote returns the note in the directory of a copy, or nil if that is missing or damaged.
func ReadCopyNote(dir string) (note *CopyNote, err error) {
	text, err := copyNoteFile.readAdvisory(Dir{dir, durable.OS{}})
	if err != nil || text == "" {
		return nil, err
	}
	if err := json.Unmarshal([]byte(text), &note); err != nil {
		return nil, fmt.Errorf("cannot parse the file %s in %s: %w", copyNoteFile.Name, dir, err)
	}
	return note, nil
}

// WriteCopyNote durably stores the note in the directory of a copy.
func WriteCopyNote(dir string, note CopyNote) error {
	b, err := json.Marshal(note)
	if err != nil {
		return err
	}
	return copyNoteFile.write(Dir{dir, durable.OS{}}, string(b)+"\n")
}
