//go:build integration

package servercmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
)

func TestCheckS3_ReadsTheSettingsOfTheBackupService(t *testing.T) {
	const (
		toS3   = "BACKUP_TO=s3://bucket\n"
		remote = "AWS_ENDPOINT_URL = \"http://store.invalid\"\r\n"
		config = "[profile own]\naws_access_key_id = id\naws_secret_access_key = secret\n[profile cli]\nretry_mode = legacy\n"
		keys   = "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=secret\n"
	)
	t.Setenv("AWS_ACCESS_KEY_ID", "of the shell")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "of the shell")
	for name, c := range map[string]struct {
		variables string
		want      string // "" for no warning
	}{
		"an endpoint without TLS":  {variables: toS3 + keys + remote, want: "--s3-allow-http"},
		"a flag that allows it":    {variables: toS3 + keys + remote + "BACKUP_OPTIONS=--every 20s --s3-allow-http\n"},
		"an invalid profile":       {variables: toS3 + keys + "AWS_PROFILE=cli\n", want: "retry_mode"},
		"a comment":                {variables: toS3 + "AWS_PROFILE=own\n#AWS_ENDPOINT_URL=nonsense\n"},
		"keys":                     {variables: toS3 + keys},
		"no credentials":           {variables: toS3 + "#AWS_ACCESS_KEY_ID=\n", want: "would fail: no credentials for S3"},
		"instance metadata":        {variables: toS3 + "BACKUP_OPTIONS=--s3-instance-metadata\n"},
		"a missing profile":        {variables: toS3 + "AWS_PROFILE=gone\n", want: "profile, gone"},
		"no instance metadata":     {variables: toS3 + "BACKUP_OPTIONS=--s3-instance-metadata=false\n", want: "would fail: no credentials for S3"},
		"a continued line":         {variables: toS3 + "BACKUP_OPTIONS=--every 20s \\\n  --s3-instance-metadata\n"},
		"quotes over two lines":    {variables: toS3 + "BACKUP_OPTIONS=\"--every 20s\n--s3-instance-metadata\"\n"},
		"a flag after quotes":      {variables: toS3 + "BACKUP_OPTIONS='--every=20s ' --s3-instance-metadata=false --s3-instance-metadata\n"},
		"no comment after quotes":  {variables: toS3 + "AWS_PROFILE=\"own\" # prod\n", want: "own# prod"},
		"an unclosed quote":        {variables: toS3 + "AWS_PROFILE=\"own"},
		"only carriage returns":    {variables: strings.ReplaceAll(toS3+"AWS_PROFILE=gone\n", "\n", "\r"), want: "profile, gone"},
		"a backup to a directory":  {variables: "BACKUP_TO=/var/backups\n" + remote},
		"export before every line": {variables: "export " + toS3 + "export AWS_PROFILE=own\n", want: "no destination"},
		"the unedited template":    {variables: "BACKUP_TO=\nBACKUP_OPTIONS=--every 20s\n", want: "no destination"},
		"a commented destination":  {variables: "#" + toS3, want: "no destination"},
	} {
		dir := t.TempDir()
		variables := "HOME=" + dir + "\n" + c.variables
		require.NoError(t, os.Mkdir(filepath.Join(dir, ".aws"), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, ".aws", "config"), []byte(config), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "backup.env"), []byte(variables), 0o600))
		var printed strings.Builder
		(&checkReport{out: &printed, errs: &printed}).checkS3(t.Context(), filepath.Join(dir, "zoo.cfg"))
		if _, got, warns := strings.Cut(printed.String(), "backup.env"); warns != (c.want != "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: the check prints %q, want %q", name, printed.String(), c.want)
		}
	}
	if got := os.Getenv("AWS_ACCESS_KEY_ID"); got != "of the shell" {
		t.Errorf("AWS_ACCESS_KEY_ID is now %q, want the shell's", got)
	}
}

func TestCheckS3_NamesAByteOrderMark(t *testing.T) {
	for _, content := range []string{"\ufeffBACKUP_TO=/b\n", "\ufeff# comment\nBACKUP_TO=/b\n", "\xff\xfeB\x00", "\xfe\xff\x00B"} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "backup.env"), []byte(content), 0o600))
		var printed strings.Builder
		(&checkReport{out: &printed, errs: &printed}).checkS3(t.Context(), filepath.Join(dir, "zoo.cfg"))
		if want := "backup.env begins with a byte order mark"; !strings.Contains(printed.String(), want) {
			t.Errorf("%q: the check prints %q, want %q", content, printed.String(), want)
		}
	}
}
