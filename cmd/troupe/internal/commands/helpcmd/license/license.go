// Package license embeds the licences of Troupe and of all linked modules. 'go test -tags integration ./cmd/troupe/internal/commands/helpcmd/license -update'
// regenerates the latter.
package license

import (
	"bytes"
	"compress/gzip"
	_ "embed" // for the embedded licence texts
	"fmt"
	"io"
)

// projectLicense is Troupe's own licence and project address. "go run -C cmd/release . set-project" writes it.
//
//go:embed project.txt
var projectLicense string

//go:embed modules.txt.gz
var moduleLicensesGzip []byte

// Text returns all licences.
func Text() (string, error) {
	others, err := linkedLicenses()
	return projectLicense + "\n" + others, err
}

// linkedLicenses returns the licences of the modules that are linked into the binary.
func linkedLicenses() (string, error) {
	z, err := gzip.NewReader(bytes.NewReader(moduleLicensesGzip))
	if err != nil {
		return "", fmt.Errorf("licences: %w", err)
	}
	text, err := io.ReadAll(z)
	if err != nil {
		return "", fmt.Errorf("licences: %w", err)
	}
	return string(text), nil
}
