package tlsstore

import (
	"fmt"
	"strings"

	"troupe/wire/properties"
)

const maxSecret = 4 << 10 // maximum size in bytes; a longer file is probably not a secret

// ReadSecret reads a secret from a file. A text file is decoded from UTF-8 or UTF-16, and trimmed. A binary file is
// used as it is, except for trailing line endings.
func ReadSecret(path string) (string, error) {
	data, err := properties.ReadFilePrefix(path, maxSecret+1)
	if err != nil {
		return "", err
	}
	if len(data) > maxSecret {
		return "", fmt.Errorf("the file is too large for a secret or password: the limit is %d bytes", maxSecret)
	}
	if t, err := properties.Decode(data); err == nil && t.IsCleanText() {
		return properties.TrimSpace(t.Content), nil
	}
	return strings.TrimRight(string(data), "\r\n"), nil
}
