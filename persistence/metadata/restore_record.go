package metadata

import (
	"encoding/json"
	"errors"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/wire/peermsg"
)

// RestoreRecord records the restore that a server's data descend from.
type RestoreRecord struct {
	peermsg.RestorePoint
	// ReplacedDataDir is the name of the directory in dataDir to which the restore moved the previous data; "" if there were none.
	ReplacedDataDir string `json:"replaced,omitempty"`
}

// RestoredFile has a RestoreRecord in JSON. Commit a337e7b8 and before ignore the file, and their restore moves it aside with
// the data.
var RestoredFile = File{Name: "restored", what: "which backup was restored"}

// RestoreOf returns what SetRestore has stored, or the zero value.
func RestoreOf(dataDir string, files durable.FileSystem) (r RestoreRecord, err error) {
	h := DirOf(dataDir, files)
	text, err := RestoredFile.Read(h)
	if text == "" || err != nil {
		return r, err
	}
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return r, diskerr.NewDamageError(h.data, diskerr.BadBytes("file %s: %v", RestoredFile.Name, err))
	}
	return r, nil
}

// SetRestore stores the record durably. There must be a snapshot already.
func SetRestore(dataDir string, files durable.FileSystem, r RestoreRecord) error {
	text, err := json.Marshal(r)
	return errors.Join(err, RestoredFile.Write(DirOf(dataDir, files), string(text)+"\n"))
}
