package imageconfig

import (
	"fmt"
	"os"
	"path/filepath"
)

// GeneratedJAASVariable tells the server's process which JAAS file the container has generated from files with users and passwords.
const GeneratedJAASVariable = "TROUPE_GENERATED_JAAS"

var loginVariables = []string{"ZOO_SERVER_USERS", "ZOO_SERVER_PASSWORDS", "ZOO_SERVER_OLD_USERS", "ZOO_SERVER_OLD_PASSWORDS"}

// LoginFiles are the files from which a container has generated its JAAS file, such as those of a Kubernetes Secret. A running
// server follows them, so that a user who is removed there loses access. The zero value has no files.
type LoginFiles struct {
	variables []string
	jaasPath  string
}

// FollowedJAAS returns the value of GeneratedJAASVariable, or "" if the server has nothing to follow. Call it as the server's
// user, who may not be allowed to read what root has read.
func (s *Setup) FollowedJAAS(variables []string) string {
	l := LoginFiles{variables: variables, jaasPath: s.generated.path(s.jaasName)}
	if _, isGenerated := s.generated.written[s.jaasName]; !isGenerated || len(l.Paths()) == 0 {
		return ""
	}
	if _, err := l.jaas(); err != nil {
		return ""
	}
	return l.jaasPath
}

// CurrentLoginFiles returns the LoginFiles of this process.
func CurrentLoginFiles() LoginFiles {
	if path := os.Getenv(GeneratedJAASVariable); path != "" {
		return LoginFiles{variables: os.Environ(), jaasPath: path}
	}
	return LoginFiles{}
}

// Paths returns the files to watch.
func (l LoginFiles) Paths() (paths []string) {
	v := newVariables(l.variables)
	for _, name := range loginVariables {
		if path := v.get(name + "_FILE"); path != "" {
			paths = append(paths, path)
		}
	}
	return paths
}

func (l LoginFiles) jaas() (string, error) {
	v := newVariables(l.variables)
	jaas, _ := jaasOf(v)
	return jaas, v.err()
}

// Apply generates the JAAS file again, as a start would. So it keeps a file that the user has edited.
func (l LoginFiles) Apply() error {
	if l.jaasPath == "" {
		return nil
	}
	dir, name := filepath.Split(l.jaasPath)
	s := &Setup{generated: readGeneratedFiles(dir, Environment{})}
	current := s.generated.text(name)
	jaas, err := l.jaas()
	switch {
	case s.generated.checksums[name] != checksum(current):
		return nil
	case err != nil || jaas == current:
		return err
	}
	if err := s.writeGenerated(name, jaas); err != nil {
		return fmt.Errorf("cannot write the changed users to the JAAS file: %w", err)
	}
	return s.recordChecksums()
}
