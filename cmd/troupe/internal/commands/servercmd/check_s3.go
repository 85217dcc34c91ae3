package servercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/data/backup/s3"
)

// The package's troupe-backup.service runs as backupUser, with the variables in backupEnvFile beside the zoo.cfg.
const backupUser, backupEnvFile = "troupe", "backup.env"

// checkS3 announces the AWS settings that a backup refuses. It obtains no credentials, and sends no request to the store.
func (r *checkReport) checkS3(ctx context.Context, configPath string) {
	// This shell may run no backup, or one with any flags.
	if _, err := s3.Open(ctx, "s3://bucket", s3.Options{AllowHTTP: true, AllowInstanceMetadata: true}); err != nil {
		output.Warnf(r.errs, "a backup to S3 with this shell's AWS settings would fail: %v", err)
	}

	path := filepath.Join(filepath.Dir(configPath), backupEnvFile)
	service, err := readBackupEnvironment(path)
	switch {
	case errors.Is(err, errByteOrderMark):
		output.Warnf(r.errs, "%s %v", path, err)
	case err == nil && service["BACKUP_TO"] == "":
		output.Warnf(r.errs, "%s gives the backup service no destination, so it cannot run: add a line BACKUP_TO=DIRECTORY or "+
			"BACKUP_TO=s3://BUCKET/PREFIX. systemd ignores a line that begins with 'export'", path)
	case err == nil && s3.IsURL(service["BACKUP_TO"]):
		err := withAWSEnvironment(service, func() error {
			_, err := s3.Open(ctx, service["BACKUP_TO"], s3.Options{
				AllowHTTP:             hasFlag(service["BACKUP_OPTIONS"], "--s3-allow-http"),
				AllowInstanceMetadata: hasFlag(service["BACKUP_OPTIONS"], "--s3-instance-metadata"),
				VirtualHost:           hasFlag(service["BACKUP_OPTIONS"], "--s3-virtual-host"),
			})
			return err
		})
		if err != nil {
			output.Warnf(r.errs, "a backup to S3 with the settings of %s would fail: %v", path, err)
		}
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		fmt.Fprintf(r.out, "The backup service's AWS settings were not checked (%v). Run the check as root.\n", err)
	}
}

// withAWSEnvironment calls use with the AWS variables of another process in place of this one's, because AWS's SDK reads no
// other environment.
func withAWSEnvironment(variables map[string]string, use func() error) error {
	own := map[string]string{}
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		own[name] = value
	}
	for name, file := range map[string]string{"AWS_CONFIG_FILE": "config", "AWS_SHARED_CREDENTIALS_FILE": "credentials"} {
		variables[name] = cmp.Or(variables[name], filepath.Join("/", variables["HOME"], ".aws", file))
	}
	err := replaceAWSVariables(own, variables)
	if err == nil {
		err = use()
	}
	return errors.Join(err, replaceAWSVariables(variables, own))
}

func replaceAWSVariables(old, with map[string]string) (err error) {
	for name := range old {
		if strings.HasPrefix(name, "AWS_") {
			err = errors.Join(err, os.Unsetenv(name))
		}
	}
	for name, value := range with {
		if strings.HasPrefix(name, "AWS_") {
			err = errors.Join(err, os.Setenv(name, value))
		}
	}
	return err
}

// hasFlag reports whether the last use of a boolean flag sets it.
func hasFlag(options, flag string) bool {
	last := strings.LastIndex(options, flag)
	return last >= 0 && !strings.HasPrefix(options[last:], flag+"=false")
}

// quotedPart captures a part of a value in single or in double quotes. An unclosed quote lasts to the end of the file.
const quotedPart = `[ \t]*(?:'([^']*)'?|"((?:[^"\\]|\\.)*)"?)`

var (
	// assignment captures a name in an EnvironmentFile, the quoted parts with which its value begins, and the rest.
	assignment  = regexp.MustCompile(`(?ms)^[ \t]*(?P<name>\w+)[ \t]*=(?P<quoted>(?:` + quotedPart + `)*)(?P<rest>(?:[^\n\\]|\\.)*)`)
	quotedParts = regexp.MustCompile(`(?s)` + quotedPart)
	// escape matches a backslash that continues a line, or that protects the captured character.
	escape = regexp.MustCompile(`\\(?:\n|(["'\\$ ]))`)
)

var errByteOrderMark = errors.New("begins with a byte order mark (BOM), so systemd ignores its first line, or all of a file in UTF-16: " +
	"save it as UTF-8 without a BOM")

// readBackupEnvironment returns the variables that systemd gives the backup service.
func readBackupEnvironment(path string) (map[string]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if s3.HasByteOrderMark(text) {
		return nil, errByteOrderMark
	}
	variables := map[string]string{}
	if account, err := user.Lookup(backupUser); err == nil {
		variables["HOME"] = account.HomeDir
	}
	for _, m := range assignment.FindAllStringSubmatch(strings.ReplaceAll(string(text), "\r", "\n"), -1) {
		var value strings.Builder
		for _, part := range quotedParts.FindAllStringSubmatch(m[assignment.SubexpIndex("quoted")], -1) {
			value.WriteString(part[1] + escape.ReplaceAllString(part[2], "$1"))
		}
		rest := escape.ReplaceAllString(strings.TrimLeft(m[assignment.SubexpIndex("rest")], " \t"), "$1")
		variables[m[assignment.SubexpIndex("name")]] = value.String() + strings.TrimRight(rest, " \t")
	}
	return variables, nil
}
