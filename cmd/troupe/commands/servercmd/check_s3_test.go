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
		lost   = "[profile lost]\nservices = gone\n"
		web    = "[profile web]\nrole_arn = arn:aws:iam::123456789012:role/backup\nweb_identity_token_file = /nonexistent\n"
		keys   = "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=secret\n"
	)
	for name, c := range map[string]struct {
		variables string
		isUpgrade bool
		want      string // "" for no warning
	}{
		"a refusal":                 {variables: toS3 + remote, want: "would fail: AWS_CONTAINER_CREDENTIALS_FULL_URI"},
		"a flag that lifts it":      {variables: toS3 + remote + "BACKUP_OPTIONS=--every 20s --s3-allow-http\n"},
		"a comment":                 {variables: toS3 + "AWS_PROFILE=role\n#AWS_ENDPOINT_URL=nonsense\n"},
		"keys":                      {variables: toS3 + keys},
		"no credentials":            {variables: toS3 + "#AWS_ACCESS_KEY_ID=\n", want: "would fail: no credentials for S3"},
		"instance metadata":         {variables: toS3 + "BACKUP_OPTIONS=--s3-instance-metadata\n"},
		"half of the keys":          {variables: toS3 + "AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=\n", want: "set both"},
		"a missing profile":         {variables: toS3 + "AWS_PROFILE=gone\n", want: `the AWS profile "gone": neither`},
		"keys beside that":          {variables: toS3 + keys + "AWS_PROFILE=gone\n", want: `"gone" is in neither`},
		"a profile's missing token": {variables: toS3 + "AWS_PROFILE=web\n", want: "/nonexistent"},
		"no instance metadata":      {variables: toS3 + "BACKUP_OPTIONS=--s3-instance-metadata=false\n", want: "would fail: no credentials for S3"},
		"a continued line":          {variables: toS3 + "BACKUP_OPTIONS=--every 20s \\\n  --s3-instance-metadata\n"},
		"quotes over two lines":     {variables: toS3 + "BACKUP_OPTIONS=\"--every 20s\n--s3-instance-metadata\"\n"},
		"a flag after quotes":       {variables: toS3 + "BACKUP_OPTIONS='--every=20s ' --s3-instance-metadata=false --s3-instance-metadata\n"},
		"no comment after quotes":   {variables: toS3 + "AWS_PROFILE=\"role\" # prod\n", want: `"role# prod": neither`},
		"an unclosed quote":         {variables: toS3 + "AWS_PROFILE=\"role"},
		"only carriage returns":     {variables: strings.ReplaceAll(toS3+"AWS_PROFILE=gone\n", "\n", "\r"), want: `the AWS profile "gone": neither`},
		"a missing keys file":       {variables: toS3 + "AWS_SHARED_CREDENTIALS_FILE=/nonexistent\n", want: "neither /nonexistent"},
		"a missing token":           {variables: toS3 + "AWS_WEB_IDENTITY_TOKEN_FILE=/nonexistent\n", want: "AWS_WEB_IDENTITY_TOKEN_FILE"},
		"an endpoint without TLS":   {variables: toS3 + keys + "AWS_ENDPOINT_URL=http://store.invalid\n", want: "--s3-allow-http"},
		"an ignored setting":        {variables: toS3 + keys + "AWS_PROFILE=lost\nAWS_ENDPOINT_URL=https://store.invalid\n", want: "[services gone]"},
		"a backup to a directory":   {variables: "BACKUP_TO=/var/backups\n" + remote},
		"export before every line":  {variables: "export " + toS3 + "export AWS_PROFILE=role\n", want: "no destination"},
		"the unedited template":     {variables: "BACKUP_TO=\nBACKUP_OPTIONS=--every 20s\n", want: "no destination"},
		"a commented destination":   {variables: "#" + toS3, want: "no destination"},
		"a role before an upgrade":  {variables: toS3 + "AWS_PROFILE=role\n", isUpgrade: true, want: "is now assumed"},
		"a role on a new server":    {variables: toS3 + "AWS_PROFILE=role\n"},
	} {
		dir := t.TempDir()
		cfg := config.Default()
		cfg.DataDir = dir
		if c.isUpgrade { // data without an event history count as those of an early release
			require.NoError(t, os.MkdirAll(filepath.Join(cfg.StateDir(), "state"), 0o755))
		}
		variables := "HOME=" + dir + "\nAWS_CONFIG_FILE=" + filepath.Join(dir, "aws") + "\n" + c.variables
		require.NoError(t, os.WriteFile(filepath.Join(dir, "aws"), []byte(role+lost+web), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "backup.env"), []byte(variables), 0o600))
		var printed strings.Builder
		(&checkReport{out: &printed, errs: &printed}).checkS3(&cfg, filepath.Join(dir, "zoo.cfg"))
		if _, got, warns := strings.Cut(printed.String(), "backup.env"); warns != (c.want != "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: the check prints %q, want %q", name, printed.String(), c.want)
		}
	}
}
