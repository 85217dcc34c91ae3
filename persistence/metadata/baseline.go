package metadata

import (
	"encoding/json"

	"troupe/persistence/durable"
	"troupe/wire"
)

// Baseline is a server's id and server.N lines, as they were when its configuration file last asked for no change.
type Baseline struct {
	ServerID wire.ServerID `json:"server_id"`
	Lines    string        `json:"lines"`
	// Logged and Version are the last reconfiguration, for a reader that cannot afford to load the tree.
	Logged  string    `json:"logged,omitempty"`
	Version wire.Zxid `json:"version,omitempty"`
}

// baselineFile holds a Baseline as JSON.
var baselineFile = File{Name: "baseline", description: "the server.N lines"}

// BaselineOf returns the baseline that is stored in dataDir, or the zero value.
func BaselineOf(dataDir string, files durable.FileSystem) (b Baseline, err error) {
	text, err := baselineFile.readAdvisory(DirOf(dataDir, files))
	if text != "" {
		err = json.Unmarshal([]byte(text), &b)
	}
	return b, err
}

// SetBaseline durably stores the baseline. The data directory must exist.
func SetBaseline(dataDir string, files durable.FileSystem, b Baseline) error {
	text, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return baselineFile.Write(DirOf(dataDir, files), string(text)+"\n")
}
