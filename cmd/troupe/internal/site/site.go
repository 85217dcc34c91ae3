package site

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/persistence/durable"
	"troupe/wire/properties"
)

// The names of the files in a site directory.
const (
	configFile       = "zoo.cfg"
	grantsFile       = "grants"
	jaasFile         = "jaas.conf"
	secretFile       = "secret"
	acceptFile       = "secret.accept"
	caFile           = "ca.pem"
	caKeyFile        = "ca.key"
	backupFile       = "backup.env"
	copiesFile       = "copies.log"
	recordsFile      = "site.json"
	newSiteFile      = "new"
	usersDir         = "users"
	ignoreFile       = ".gitignore"
	superCertFile    = "super.pem"
	clientCertFile   = "client.pem"
	superContextFile = "super.context"
)

// ignoreRules list what Git may have, so that it ignores any other file that an operator adds. copies.log belongs to the
// passwords beside it, so a checkout must not bring a newer one to a directory with older passwords.
const ignoreRules = `# Only these files have no secrets.
*
!/.gitignore
!/zoo.cfg
!/grants
!/ca.pem
`

// records are the decisions that no other file shows.
type records struct {
	// SSHUser is "" if the configuration of ssh chooses the user.
	SSHUser string `json:"ssh_user"`
	// Removing has the users whose removal has not ended, with the subtrees that they could write.
	Removing map[string][]string `json:"removing,omitempty"`
	// GrantsConfirmed says that the operator has seen who loses access when the servers begin to enforce grants.
	GrantsConfirmed bool `json:"grants_confirmed,omitempty"`
}

// Site is an open site directory. Only one command has it open at a time.
type Site struct {
	dir     string
	lock    *os.File
	config  zooCfg
	records records
}

// Open opens a site directory.
func Open(dir string) (*Site, error) {
	lock, err := os.Open(dir)
	if err != nil {
		return nil, output.WithCode(output.InvalidConfig, err)
	}
	s := &Site{dir: dir, lock: lock}
	if err := s.load(); err != nil {
		return nil, errors.Join(output.WithCode(output.InvalidConfig, err), lock.Close())
	}
	return s, nil
}

func (s *Site) load() error {
	if !s.has(configFile) || !s.has(caFile) {
		return fmt.Errorf("%s is no site directory, because it lacks %s or %s: change to the one that 'troupe init' has written, or pass --site",
			s.absolute(""), configFile, caFile)
	}
	if err := syscall.Flock(int(s.lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); durable.IsLockConflict(err) {
		return fmt.Errorf("another command is using %s", s.absolute(""))
	} else if err != nil {
		return fmt.Errorf("lock %s: %w", s.dir, err)
	}
	text, err := s.readText(recordsFile)
	if errors.Is(err, fs.ErrNotExist) {
		s.records.SSHUser = "root" // the directory was made by hand, for logins as root
	} else if err != nil {
		return err
	} else if err := json.Unmarshal([]byte(text), &s.records); err != nil {
		return fmt.Errorf("%s: %w", s.path(recordsFile), err)
	}
	return s.loadConfig()
}

func (s *Site) loadConfig() error {
	content, err := os.ReadFile(s.path(configFile))
	if err != nil {
		return err
	}
	if s.config, err = parseZooCfg(content); err != nil {
		return fmt.Errorf("%s: %w", s.path(configFile), err)
	}
	return nil
}

// Close releases the directory.
func (s *Site) Close() error { return s.lock.Close() }

// Hosts returns the servers' machines.
func (s *Site) Hosts() []string { return s.config.hosts }

func (s *Site) path(name string) string { return filepath.Join(s.dir, name) }

// absolute returns a file's path for a message.
func (s *Site) absolute(name string) string {
	if path, err := filepath.Abs(s.path(name)); err == nil {
		return path
	}
	return s.path(name)
}

func (s *Site) has(name string) bool {
	_, err := os.Lstat(s.path(name))
	return err == nil
}

func (s *Site) readText(name string) (string, error) {
	content, err := os.ReadFile(s.path(name))
	if err != nil {
		return "", err
	}
	text, err := properties.Decode(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", s.path(name), err)
	}
	return text.Content, nil
}

// write replaces a file atomically, unless it has that content.
func (s *Site) write(name, content string) error {
	if old, err := os.ReadFile(s.path(name)); err == nil && string(old) == content {
		return nil
	}
	if name != ignoreFile && !s.has(ignoreFile) {
		if err := s.write(ignoreFile, ignoreRules); err != nil {
			return err
		}
	}
	if err := durable.MkdirAll(filepath.Dir(s.path(name)), 0o700); err != nil {
		return err
	}
	return durable.Replace(s.path(name), 0o600, durable.Content([]byte(content)))
}

func (s *Site) saveRecords() error {
	text, err := json.MarshalIndent(s.records, "", "  ")
	if err != nil {
		return err
	}
	return s.write(recordsFile, string(text)+"\n")
}
