// Package license embeds the licences of Troupe and of all linked modules. 'go test ./cmd/troupe/license -update'
// regenerates the latter.
package license

import (
	"bytes"
	"compress/gzip"
	_ "embed" // for the embedded licence texts
	"fmt"
	"io"
)

// project is Troupe's own licence and project address, which are stated nowhere else.
//
//go:embed project.txt
var project string

//go:embed modules.txt.gz
var modules []byte

// Text returns all licences.
func Text() (string, error) {
	others, err := linked()
	return project + "\n" + others, err
}

// linked returns the licences of the modules that are linked into the binary.
func linked() (string, error) {
	z, err := gzip.NewReader(bytes.NewReader(modules))
	if err != nil {
		return "", fmt.Errorf("licences: %w", err)
	}
	text, err := io.ReadAll(z)
	if err != nil {
		return "", fmt.Errorf("licences: %w", err)
	}
	return string(text), nil
}
