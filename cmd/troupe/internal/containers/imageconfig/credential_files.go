package imageconfig

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"troupe/actors/config"
	"troupe/persistence/durable"
	"troupe/persistence/fileid"
)

// The files by which the server and zkCli.sh find the users of ZOO_ENABLE_AUTH.
const (
	jaasFile         = "zoo_jaas.conf"
	javaEnvFile      = "java.env"
	zooKeeperEnvFile = "zookeeper-env.sh" // in place of java.env, if that or the JAAS file is the user's
)

const jaasFlag = "-Djava.security.auth.login.config="

func javaEnvLine(jaasPath string) string {
	return fmt.Sprintf("export JVMFLAGS=\"$JVMFLAGS %s%s\"\n", jaasFlag, jaasPath)
}

// zooKeeperEnvLine survives a java.env that overwrites the JVM flags, and yields to a JAAS file that the user names.
func zooKeeperEnvLine(jaasPath string) string {
	return fmt.Sprintf("export %s=\"%s%s\"\n", config.DefaultFlagsVariable, jaasFlag, jaasPath)
}

// envScript is a file of JVM flags that names the generated JAAS file.
type envScript struct{ name, content string }

// chooseEnvScript returns the zero envScript if the user has taken both names.
func (s *Setup) chooseEnvScript() envScript {
	path := s.generated.path(s.jaasName)
	switch {
	case s.jaasName == jaasFile && !s.generated.isUsers(javaEnvFile, javaEnvLine(path)):
		return envScript{javaEnvFile, javaEnvLine(path)}
	case !s.generated.isUsers(zooKeeperEnvFile, zooKeeperEnvLine(path)):
		return envScript{zooKeeperEnvFile, zooKeeperEnvLine(path)}
	}
	return envScript{}
}

// file registers a credential file for WriteConfig to write, and returns its path. If the user has a file of that name, the
// generated one goes beside it.
func (s *Setup) file(name, content string) string {
	beside := name + besideSuffix
	if s.generated.isUsers(name, content) {
		s.keptFiles = append(s.keptFiles, name)
		name = beside
	} else if exists(s.generated.path(beside)) { // the configuration may still name it
		s.CredentialFiles[beside] = content
	}
	s.CredentialFiles[name] = content
	return s.generated.path(name)
}

// warnOfKeptFiles says which credentials count if both the user's file and the variables have some.
func (s *Setup) warnOfKeptFiles() {
	const kept = "%s is your own file, so it is kept"
	const replacesVariables = ": its passwords count in place of ZOO_SERVER_PASSWORDS, and it needs the users in ZOO_SERVER_USERS"
	if s.yieldsToOtherJAAS() {
		s.warn("the server reads your JAAS file %s"+replacesVariables, s.Config.JAASFile)
	}
	for _, name := range slices.Sorted(slices.Values(s.keptFiles)) {
		switch path := s.generated.path(name); {
		case name != jaasFile && s.keepsZooCfg:
			s.warn(kept+", and does not get the secret from the variables", path)
		case name != jaasFile:
			s.warn(kept+": the server uses the secret from the variables, in %[1]s%s", path, besideSuffix)
		case s.readsJAAS(path):
			s.warn(kept+replacesVariables, path)
		default:
			s.warn(kept+", but the server does not read it: to use it, set JVMFLAGS=%s%[1]s", path, jaasFlag)
		}
	}
}

// yieldsToOtherJAAS reports whether the user names another JAAS file than zoo_jaas.conf, and no generated java.env overrides that.
func (s *Setup) yieldsToOtherJAAS() bool {
	if s.jaasName == "" || s.envScript.name == javaEnvFile || s.ignoresVariables {
		return false
	}
	dir, name := filepath.Split(s.Config.JAASFile) // a generated file may not exist yet
	isUsual := fileid.Same(dir, s.ConfDir) && strings.TrimSuffix(name, besideSuffix) == jaasFile
	return s.Config.NamesJAASFile && !isUsual
}

// unreadableCredentials returns the files that stand for the variables' credentials, that this process has not written, and
// that a user cannot read. The server would not start without them.
func (s *Setup) unreadableCredentials(user account) (paths []string) {
	names := slices.Collect(maps.Keys(s.CredentialFiles))
	if s.jaasName != "" {
		names = append(names, javaEnvFile, zooKeeperEnvFile)
	}
	for _, name := range s.keptFiles {
		if name != jaasFile || s.readsJAAS(s.generated.path(name)) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		if path := s.generated.path(name); !user.mayAt(readOnly, path) && !slices.Contains(s.writtenCredentials, path) {
			paths = append(paths, path)
		}
	}
	return paths
}

func (s *Setup) readsJAAS(path string) bool {
	return s.Config != nil && fileid.Same(s.Config.JAASFile, path)
}

// writeCredentials writes the credential files, whose secrets may have changed since the last start.
func (s *Setup) writeCredentials() error {
	for name, content := range s.CredentialFiles {
		if s.ignoresVariables && !exists(s.generated.path(name)) {
			continue
		}
		if err := s.writeGenerated(name, content); err != nil && !(s.ignoresVariables && isReadOnly(err)) {
			return err
		}
	}
	if len(s.RootACLUsers) == 0 || s.Config == nil {
		return nil
	}
	return s.enableJAAS()
}

// enableJAAS makes the server read the generated JAAS file, unless the user's own files name one. Nobody could otherwise
// authenticate as the users to whom the root ACL is restricted.
func (s *Setup) enableJAAS() error {
	path := s.generated.path(s.jaasName)
	mayNameAnother := s.ignoresVariables || s.envScript.name != javaEnvFile
	if mayNameAnother && s.Config.NamesJAASFile {
		return nil
	}
	err := s.writeGenerated(s.jaasName, s.CredentialFiles[s.jaasName])
	if err == nil && s.envScript.name != "" {
		err = s.writeGenerated(s.envScript.name, s.envScript.content)
	}
	if isReadOnly(err) {
		return s.UseTemporaryJAAS()
	} else if err != nil {
		return err
	}
	return s.nameJAAS(path)
}

// UseTemporaryJAAS gives the users of ZOO_ENABLE_AUTH to the command without a change to the configuration directory, if
// the configuration names no JAAS file. One that requires SASL would otherwise be invalid.
func (s *Setup) UseTemporaryJAAS() error {
	if len(s.RootACLUsers) == 0 || s.Config == nil || s.unnamedJAAS != "" {
		return nil
	}
	if now, err := s.load(s.MyID); err != nil || now.NamesJAASFile {
		return err
	}
	path := filepath.Join(os.TempDir(), jaasFile)
	if old, _ := readRegularFile(path); exists(path) && !isGeneratedJAAS(old) {
		path += besideSuffix
	}
	err := removeIfExists(path) // an earlier start has given it to the server's user
	if err == nil {
		err = s.writeCredential(path, s.CredentialFiles[s.jaasName])
	}
	if err != nil {
		return fmt.Errorf("cannot write the JAAS file for ZOO_ENABLE_AUTH: %w: make %s or %s writable", err, s.ConfDir, os.TempDir())
	}
	return s.nameJAAS(path)
}

// nameJAAS makes JAASFlag point to a JAAS file, unless the configuration has one.
func (s *Setup) nameJAAS(path string) error {
	if now, err := s.load(s.MyID); err != nil || now.NamesJAASFile {
		return err
	}
	s.unnamedJAAS = path
	return nil
}

// JAASFlag returns the JVM flag that the command needs to find the users of ZOO_ENABLE_AUTH, or "" if it needs none.
func (s *Setup) JAASFlag() string {
	if s.unnamedJAAS == "" {
		return ""
	}
	return jaasFlag + s.unnamedJAAS
}

// writeGenerated writes a file in the configuration directory, for recordChecksums.
func (s *Setup) writeGenerated(name, content string) error {
	err := s.writeCredential(s.generated.path(name), content)
	if err == nil {
		s.generated.written[name] = checksum(content)
	}
	return err
}

// recordChecksums lets the next start recognize the generated files. A checksum is as secret as a short password.
func (s *Setup) recordChecksums() error {
	if len(s.generated.written) == 0 {
		return nil
	}
	if err := s.writeCredential(s.generated.path(checksumsFile), s.generated.list()); !isReadOnly(err) {
		return err
	}
	return nil // a file that then differs from the variables counts as the user's, with a warning
}

// writeCredential writes a file in place, since it may be a mount point.
func (s *Setup) writeCredential(path, content string) error {
	if err := durable.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	err := os.WriteFile(path, []byte(content), 0o600)
	if errors.Is(err, fs.ErrPermission) && !s.ignoresVariables { // root has written it for a script, which has changed its user since
		err = durable.WriteFile(path, []byte(content), 0o600)
	}
	if err == nil {
		s.writtenCredentials = append(s.writtenCredentials, path)
	}
	return err
}

func isReadOnly(err error) bool {
	return errors.Is(err, syscall.EROFS) || errors.Is(err, fs.ErrPermission)
}
