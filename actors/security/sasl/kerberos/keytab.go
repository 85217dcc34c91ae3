package kerberos

import (
	"fmt"
	"os"
	"strings"

	"github.com/jcmturner/gokrb5/v8/keytab"
)

// KeyTabPath returns the path in a JAAS keyTab option. It strips a case-insensitive "FILE:" prefix, which klist prints.
func KeyTabPath(option string) string {
	if kind, path, found := strings.Cut(option, ":"); found && strings.EqualFold(kind, "file") {
		return path
	}
	return option
}

func readKeyTab(path string) (*keytab.Keytab, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the keytab: %w", err)
	}
	keys := keytab.New()
	if keys.Unmarshal(data) != nil { // the library's error quotes the file, keys included, so it must not reach a log
		return nil, fmt.Errorf("%s (%d bytes) is not a keytab, or is truncated: copy it again, as a binary file", path, len(data))
	}
	return keys, nil
}
