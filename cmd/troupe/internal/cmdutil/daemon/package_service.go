package daemon

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"troupe/actors/config"
	"troupe/actors/sys/fstab"
)

// The Debian package's service runs packageConfig.
const packageConfig, packageUnit = "/etc/troupe/zoo.cfg", "troupe.service"

const systemctlTimeout = 5 * time.Second

// Service is what systemd knows of the unit that runs a server.
type Service struct {
	User    string   // a name or an id; "" for root
	Groups  []string // those that the unit adds to the user's
	Failure string   // why the last process has exited with an error; "" if it has not, or has not said why

	isWritable map[string]bool // what the unit's sandbox says of a directory, and of all below it
}

// PackageService returns the package's unit, if that runs a zoo.cfg, and this user can ask systemd.
func PackageService(configPath string) (Service, bool) {
	path, _ := filepath.Abs(configPath) // no match after an error
	if _, err := os.Stat("/run/systemd/system"); err != nil || path != packageConfig {
		return Service{}, false
	}
	ctx, cancel := context.WithTimeout(context.Background(), systemctlTimeout)
	defer cancel()
	text, err := exec.CommandContext(ctx, "systemctl", "show", packageUnit,
		"--property=ExecStart,User,Group,SupplementaryGroups,ExecMainCode,ExecMainStatus,StatusText,"+
			"ProtectSystem,ProtectHome,ReadOnlyPaths,InaccessiblePaths,ReadWritePaths").Output()
	if err != nil {
		return Service{}, false
	}
	return parseService(string(text))
}

func parseService(text string) (Service, bool) {
	const (
		exited             = "1" // CLD_EXITED, and not a signal
		failed             = 1   // after a panic, the status is 2, and the text is from before it
		firstSystemdStatus = 200 // systemd has failed to run the program
	)
	properties := map[string]string{}
	for line := range strings.SplitSeq(text, "\n") {
		key, value, _ := strings.Cut(line, "=")
		properties[key] = value
	}
	s := Service{User: properties["User"], Groups: strings.Fields(properties["Group"] + " " + properties["SupplementaryGroups"])}
	s.isWritable = parseSandbox(properties)
	switch status, _ := strconv.Atoi(properties["ExecMainStatus"]); { // 0 if there is none
	case properties["ExecMainCode"] != exited:
	case status == failed:
		s.Failure = properties["StatusText"]
	case status >= firstSystemdStatus:
		s.Failure = fmt.Sprintf("systemd could not run the server (status %d): see 'journalctl -u troupe'", status)
	}
	return s, strings.Contains(properties["ExecStart"], packageConfig)
}

func parseSandbox(properties map[string]string) map[string]bool {
	readOnly := map[string]string{"yes": "/usr /boot /efi", "full": "/usr /boot /efi /etc", "strict": "/"}[properties["ProtectSystem"]]
	if value := properties["ProtectHome"]; value != "" && value != "no" {
		readOnly += " /home /root /run/user"
	}
	isWritable := map[string]bool{}
	note := func(list string, writable bool) {
		for path := range strings.FieldsSeq(list) {
			isWritable[fstab.RealPath(strings.TrimLeft(path, "-+"))] = writable
		}
	}
	note(readOnly+" "+properties["ReadOnlyPaths"]+" "+properties["InaccessiblePaths"], false)
	note(properties["ReadWritePaths"], true)
	return isWritable
}

// protecting returns the read-only directory of the unit that has a path, or "".
func (s Service) protecting(path string) string {
	for at := fstab.RealPath(path); ; at = filepath.Dir(at) {
		switch writable, isListed := s.isWritable[at]; {
		case isListed && !writable:
			return at
		case isListed, at == filepath.Dir(at):
			return ""
		}
	}
}

// CheckSandbox returns an error if the package's unit runs the server, and makes one of its data directories read-only.
func CheckSandbox(c *config.Config) error {
	s, found := PackageService(c.File)
	for _, dir := range []string{c.DataDir, c.DataLogDir} {
		if top := s.protecting(dir); found && top != "" {
			return fmt.Errorf("the service cannot write to %s, because its unit protects %s: name a directory elsewhere, "+
				"or add ReadWritePaths=%[1]s with 'systemctl edit troupe'", dir, top)
		}
	}
	return nil
}
