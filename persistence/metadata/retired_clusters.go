package metadata

import (
	"strings"

	"troupe/persistence/durable"
)

// retiredClustersFile lists the ids of the clusters whose data a restore has replaced on this server, one per line.
// Releases up to commit 2588b20 ignore it.
var retiredClustersFile = File{Name: "left", description: "the retired cluster ids"}

// maxRetiredClusters is how many of the latest retired cluster ids are kept.
const maxRetiredClusters = 100

// RetiredClusterIDs returns the ids of the clusters whose data a restore has replaced on this server.
func RetiredClusterIDs(dataDir string, files durable.FileSystem) ([]string, error) {
	text, err := retiredClustersFile.readAdvisory(DirOf(dataDir, files))
	return strings.Fields(text), err
}

// SetRetiredClusterIDs durably stores the retired cluster ids. The data directory must exist.
func SetRetiredClusterIDs(dataDir string, files durable.FileSystem, ids []string) error {
	var text strings.Builder
	for _, id := range ids[max(0, len(ids)-maxRetiredClusters):] {
		text.WriteString(id + "\n")
	}
	return retiredClustersFile.Write(DirOf(dataDir, files), text.String())
}
