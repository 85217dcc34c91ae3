package metadata

import "troupe/persistence/durable"

// dnsCacheFile caches the last DNS answers about the other servers, for a start while DNS is down. It may be missing or
// stale. Releases up to commit a337e7b8 ignore it. persistence.Open does not remove its temporary file, because the
// cache may be written at the same time.
var dnsCacheFile = File{Name: "dns-cache", description: "the last DNS answers"}

// DNSCache returns what SetDNSCache has stored, or "".
func DNSCache(dataDir string, files durable.FileSystem) (string, error) {
	return dnsCacheFile.Read(DirOf(dataDir, files))
}

// SetDNSCache stores the DNS cache, which must consist of complete lines. It fails with fs.ErrNotExist until the server
// has created its data directory.
func SetDNSCache(dataDir string, files durable.FileSystem, text string) error {
	return dnsCacheFile.Write(DirOf(dataDir, files), text)
}
