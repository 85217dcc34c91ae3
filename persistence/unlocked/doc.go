// Package unlocked opens the data directory of a server that may be running, without a lock and without
// changing a file. All that package persistence writes when it opens a log or a snapshot is kept in memory.
//
//	view := unlocked.New()
//	persistence.Open(dataDir, dataLogDir, view.Options())
//
// The server may write meanwhile. Manifests are read into memory when a directory is opened. Journals only grow, and are
// read in place up to where they ended then. Tables never change. If the server removes a file in between,
// opening or reading fails as if the data were damaged. So try again a few times, each time with a new View,
// before you report damage. A long read can lose that race every time, and needs a RetainedLog, which
// holds the files.
package unlocked
