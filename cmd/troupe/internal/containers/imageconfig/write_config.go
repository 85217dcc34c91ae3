package imageconfig

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"troupe/persistence/durable"
)

// generatedMark is the last line of a generated zoo.cfg.
const generatedMark = "# Generated from the environment at every start.\n"

// checksumPrefix begins the line before generatedMark.
const checksumPrefix = "# Once you edit this file, it is kept. Checksum: "

// withMark appends the lines by which a later start recognizes an unedited, generated zoo.cfg.
func withMark(text string) string {
	return fmt.Sprintf("%s%s%.8x\n%s", text, checksumPrefix, sha256.Sum256([]byte(text)), generatedMark)
}

// findConfig determines the file that the server reads, and whether the user has named, mounted or edited it.
func (s *Setup) findConfig(e Environment) error {
	if e.ConfigPath != "" {
		named, err := filepath.Abs(e.ConfigPath)
		if err != nil {
			return err
		}
		inConfDir := filepath.Dir(named) == filepath.Clean(s.ConfDir) || e.IsSameFile(filepath.Dir(named), s.ConfDir)
		if !inConfDir || filepath.Base(named) != filepath.Base(s.ConfigPath) {
			s.ConfigPath = named
			s.isNamed = true
			s.keepsZooCfg = true
			s.ignoresVariables = true
			return nil
		}
	}
	content, err := os.ReadFile(s.ConfigPath)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	text := string(content) // the command reports a file that is unreadable
	generated, _, wasGenerated := strings.Cut(text, checksumPrefix)
	if text == withMark(generated) {
		return nil
	}
	s.keepsZooCfg = true
	s.ignoresVariables = !wasGenerated
	return nil
}

// WriteConfig writes the zoo.cfg, unless the user has provided one, and the credential files.
func (s *Setup) WriteConfig() error {
	if !s.keepsZooCfg {
		if err := s.writeZooCfg(); errors.Is(err, syscall.EROFS) {
			return fmt.Errorf("cannot generate the zoo.cfg: %w: mount a writable directory for the configuration, or mount your own zoo.cfg", err)
		} else if err != nil {
			return err
		}
	}
	return errors.Join(s.writeCredentials(), s.recordChecksums())
}

func (s *Setup) writeZooCfg() error {
	text := withMark(s.ZooCfg())
	if old, err := os.ReadFile(s.ConfigPath); err == nil && string(old) == text {
		return nil
	}
	if err := durable.MkdirAll(s.ConfDir, 0o755); err != nil {
		return err
	}
	return durable.WriteFile(s.ConfigPath, []byte(text), 0o644)
}

// WriteMissingConfig is WriteConfig for a command that starts no server. It leaves an existing configuration alone, which
// a running server may share.
func (s *Setup) WriteMissingConfig() error {
	if s.isNamed || exists(s.ConfigPath) {
		return nil
	}
	return s.WriteConfig()
}
