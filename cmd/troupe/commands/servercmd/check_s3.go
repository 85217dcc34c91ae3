package servercmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"

	"troupe/actors/admin/events"
	"troupe/actors/config"
	"troupe/cmd/troupe/backup/s3"
	"troupe/cmd/troupe/output"
)

// awsSDKRelease is the first release that reads AWS's profiles as the AWS CLI does.
const awsSDKRelease = "0.11.0"

// The package's troupe-backup.service runs as backupUser, with the variables in backupEnvFile beside the zoo.cfg.
const backupUser, backupEnvFile = "troupe", "backup.env"

// checkS3 announces the AWS settings that a backup refuses and, before an upgrade, those that will have another effect.
func (r *checkReport) checkS3(cfg *config.Config, configPath string) {
	isUpgrade := events.WrittenBefore(cfg, awsSDKRelease)
	announce := func(whose string, env s3.Environment, o s3.Options, isBackups bool) {
		o.Warn = func(message string) { output.Warnf(r.errs, "for a backup to S3 with %s, %s", whose, message) }
		changes, refusal := s3.Check(env, o)
		if refusal == nil && isBackups {
			refusal = s3.CheckComplete(env, o)
		}
		if refusal != nil {
			output.Warnf(r.errs, "a backup to S3 with %s would fail: %v", whose, refusal)
		}
		if isUpgrade {
			for _, change := range changes {
				o.Warn(change)
			}
		}
	}
	announce("this shell's AWS settings", os.Getenv, s3.Options{AllowInstanceMetadata: true}, false) // it may run no backup, or one with any flags

	path := filepath.Join(filepath.Dir(configPath), backupEnvFile)
	service, err := readBackupEnvironment(path)
	switch {
	case err == nil && s3.IsURL(service["BACKUP_TO"]):
		announce("the settings of "+path, func(name string) string { return service[name] }, s3.Options{
			AllowHTTP:             hasFlag(service["BACKUP_OPTIONS"], "--s3-allow-http"),
			AllowInstanceMetadata: hasFlag(service["BACKUP_OPTIONS"], "--s3-instance-metadata"),
		}, true)
	case err != nil && !errors.Is(err, fs.ErrNotExist) && isUpgrade:
		fmt.Fprintf(r.out, "The backup service's AWS settings were not checked (%v). Run the check as root.\n", err)
	}
}

func hasFlag(options, flag string) bool {
	return strings.Contains(options, flag) && !strings.Contains(options, flag+"=false")
}

var (
	// assignment captures a name in an EnvironmentFile, and its value in single quotes, in double quotes or in none.
	assignment = regexp.MustCompile(`(?ms)^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:[^"\\]|\\.)*)"|((?:[^\n\\]|\\.)*))`)
	// escape matches a backslash that continues a line, or that protects the captured character.
	escape = regexp.MustCompile(`\\(?:\n|(["'\\$ ]))`)
)

// readBackupEnvironment returns the variables that systemd gives the backup service.
func readBackupEnvironment(path string) (map[string]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	variables := map[string]string{}
	if account, err := user.Lookup(backupUser); err == nil {
		variables["HOME"] = account.HomeDir
	}
	for _, m := range assignment.FindAllStringSubmatch(strings.ReplaceAll(string(text), "\r", "\n"), -1) {
		variables[m[1]] = m[2] + escape.ReplaceAllString(m[3]+strings.TrimSpace(m[4]), "$1")
	}
	return variables, nil
}
