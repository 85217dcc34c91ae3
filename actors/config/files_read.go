package config

import (
	"path/filepath"
	"slices"
)

// FilesReadAtStart returns the configuration files, stores and credential files that a server opens. Some may not exist.
func (c *Config) FilesReadAtStart() []string {
	files := slices.Concat([]string{c.File, c.DynamicFile, filepath.Join(c.DataDir, "myid")}, c.CredentialFiles)
	for _, stores := range c.tlsStores() {
		files = append(files, stores.Files()...)
	}
	return slices.DeleteFunc(files, func(path string) bool { return path == "" })
}
