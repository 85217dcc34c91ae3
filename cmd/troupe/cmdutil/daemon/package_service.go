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
)

// The Debian package's service runs packageConfig.
const packageConfig, packageUnit = "/etc/troupe/zoo.cfg", "troupe.service"

const systemctlTimeout = 5 * time.Second

// Service is what systemd knows of the unit that runs a server.
type Service struct {
	User    string   // a name or an id; "" for root
	Groups  []string // those that the unit adds to the user's
	Failure string   // why the last process has exited with an error; "" if it has not, or has not said why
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
		"--property=ExecStart,User,Group,SupplementaryGroups,ExecMainCode,ExecMainStatus,StatusText").Output()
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
	switch status, _ := strconv.Atoi(properties["ExecMainStatus"]); { // 0 if there is none
	case properties["ExecMainCode"] != exited:
	case status == failed:
		s.Failure = properties["StatusText"]
	case status >= firstSystemdStatus:
		s.Failure = fmt.Sprintf("systemd could not run the server (status %d): see 'journalctl -u troupe'", status)
	}
	return s, strings.Contains(properties["ExecStart"], packageConfig)
}
