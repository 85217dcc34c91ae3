package servercmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
)

func TestCheckS3_ReadsTheSettingsOfTheBackupService(t *testing.T) {
	const (
		toS3   = "BACKUP_TO=s3://bucket\n"
		remote = "AWS_CONTAINER_CREDENTIALS_FULL_URI = \"http://agent.invalid\"\r\n"
		role   = "[profile role]\nrole_arn = arn:aws:iam::123456789012:role/backup\ncredential_source = EcsContainer\n"
	)
	for name, c := range map[string]struct {
		variables string
		isUpgrade bool
		want      string // "" for no warning
	}{
		"a refusal":                {variables: toS3 + remote, want: "would fail: AWS_CONTAINER_CREDENTIALS_FULL_URI"},
		"a flag that lifts it":     {variables: toS3 + remote + "BACKUP_OPTIONS=--every 20s --s3-allow-http\n"},
		"a comment":                {variables: toS3 + "#" + remote},
		"a backup to a directory":  {variables: "BACKUP_TO=/var/backups\n" + remote},
		"a role before an upgrade": {variables: toS3 + "AWS_PROFILE=role\n", isUpgrade: true, want: "is now assumed"},
		"a role on a new server":   {variables: toS3 + "AWS_PROFILE=role\n"},
	} {
		dir := t.TempDir()
		cfg := config.Default()
		cfg.DataDir = dir
		if c.isUpgrade { // data without an event history count as those of an early release
			require.NoError(t, os.MkdirAll(filepath.Join(cfg.StateDir(), "state"), 0o755))
		}
		variables := "HOME=" + dir + "\nAWS_CONFIG_FILE=" + filepath.Join(dir, "aws") + "\n" + c.variables
		require.NoError(t, os.WriteFile(filepath.Join(dir, "aws"), []byte(role), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "backup.env"), []byte(variables), 0o600))
		var printed strings.Builder
		(&checkReport{out: &printed, errs: &printed}).checkS3(&cfg, filepath.Join(dir, "zoo.cfg"))
		if _, got, warns := strings.Cut(printed.String(), "backup.env"); warns != (c.want != "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: the check prints %q, want %q", name, printed.String(), c.want)
		}
	}
}
