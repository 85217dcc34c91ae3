package credentials

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"

	"troupe/wire/properties"
)

// These limits apply to --auth-file, which may name a device or the wrong file by mistake.
const (
	maxAuthFileBytes = 64 << 10
	maxCredentials   = 100
)

// ReadAuthFile returns the credentials in a file, which is in UTF-8 or UTF-16.
func ReadAuthFile(path string) ([]string, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, maxAuthFileBytes+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxAuthFileBytes {
		return nil, fmt.Errorf("%s exceeds the limit of %d KiB: want a line such as digest:super:PASSWORD", path, maxAuthFileBytes>>10)
	}
	text, err := properties.Decode(data)
	if err != nil {
		return nil, err
	}
	if before, _, isInvalid := strings.Cut(text.Content, string(unicode.ReplacementChar)); isInvalid {
		return nil, fmt.Errorf("%s: line %d is not valid UTF-8; save the file as UTF-8", path, strings.Count(before, "\n")+1)
	}
	if strings.TrimSpace(text.Content) == "" {
		return nil, fmt.Errorf("%s has no credentials: want a line such as digest:super:PASSWORD", path)
	}
	return ParseAuth(text.Content)
}

// ErrNoScheme reports a credential without a scheme. It does not quote the input, which may be a bare password.
var ErrNoScheme = errors.New("invalid credential: want a scheme and a user before the password, as in digest:super:PASSWORD")

// ParseAuth returns the lines of a text that are not blank. Blanks at the end of a line belong to its password.
func ParseAuth(text string) (all []string, err error) {
	for line := range strings.Lines(text) {
		line = strings.TrimRight(strings.TrimLeft(line, " \t"), "\r\n")
		switch {
		case strings.Contains(line, ":") && len(all) == maxCredentials:
			return nil, fmt.Errorf("more than %d credentials", maxCredentials)
		case strings.ContainsFunc(WithoutPassword(line), func(r rune) bool { return !unicode.IsGraphic(r) }):
			// Prompts and errors show the scheme and the user, so they must be safe on a terminal.
			return nil, fmt.Errorf("the scheme or user of credential %d has a control character", len(all)+1)
		case strings.Contains(line, ":"):
			all = append(all, line)
		case line != "":
			return nil, ErrNoScheme
		}
	}
	return all, nil
}

// WithoutPassword returns the scheme and user of a credential.
func WithoutPassword(credential string) string {
	parts := strings.SplitN(credential, ":", 3)
	return strings.Join(parts[:min(2, len(parts))], ":")
}
