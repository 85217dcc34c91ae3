package tlsstore

import (
	"bytes"
	"encoding/pem"
	"errors"
)

// ErrTruncated is the error of a PEM file with an incomplete block. PEM parsers skip such a block, so a file that is
// still being written would look like a valid one with fewer certificates.
var ErrTruncated = errors.New("the file has an incomplete or damaged PEM block, and may be half written")

// checkPEM returns ErrTruncated if data has a PEM block that begins but does not decode. It accepts data that is not
// PEM.
func checkPEM(data []byte) error {
	const begin = "-----BEGIN "
	begun, last := 0, []byte(nil)
	for line := range bytes.Lines(data) {
		if bytes.HasPrefix(line, []byte(begin)) {
			begun++
		}
		line = bytes.TrimSpace(line)
		if len(line) > 0 {
			last = line
		}
	}
	decoded := 0
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		decoded++
	}
	if decoded < begun || begun > 0 && bytes.HasPrefix([]byte(begin), last) {
		return ErrTruncated
	}
	return nil
}

// HasTruncatedPEM reports whether a file of the store has an incomplete PEM block.
func (s Store) HasTruncatedPEM() bool {
	for _, path := range s.partPaths("tls.key", "tls.crt", "ca.crt") {
		if data, err := ReadPEM(path); err == nil && checkPEM(data) != nil {
			return true
		}
	}
	return false
}
