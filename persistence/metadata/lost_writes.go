package metadata

import (
	"encoding/json"
	"fmt"

	"troupe/persistence/durable"
	"troupe/wire/peermsg"
)

// lostWritesFile has the reports of lost writes, as one line of JSON.
var lostWritesFile = File{Name: "lost-writes", description: "the reports of lost writes"}

// LostWrites returns the stored reports of committed writes that the ensemble has lost.
func LostWrites(dataDir string, files durable.FileSystem) (reports []peermsg.LostWrites, err error) {
	text, err := lostWritesFile.readAdvisory(DirOf(dataDir, files))
	if text == "" || err != nil {
		return nil, err
	}
	if err := json.Unmarshal([]byte(text), &reports); err != nil {
		return nil, fmt.Errorf("cannot parse %s in the file %s: %w", lostWritesFile.description, lostWritesFile.Name, err)
	}
	return reports, nil
}

// SetLostWrites durably stores the reports of lost writes. The data directory must exist.
func SetLostWrites(dataDir string, files durable.FileSystem, reports []peermsg.LostWrites) error {
	b, err := json.Marshal(reports)
	if err != nil {
		return err
	}
	return lostWritesFile.Write(DirOf(dataDir, files), string(b)+"\n")
}
