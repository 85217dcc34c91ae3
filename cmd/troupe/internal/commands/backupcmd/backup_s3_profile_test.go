//go:build integration

package backupcmd

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/tests/s3test"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// expiringRole backs up and restores with a profile that assumes a role with the credentials of a process. Only the role
// has keys that the store accepts, and they last for two seconds.
func expiringRole(t *testing.T, store *s3test.Server) {
	const location = "s3://" + s3test.Bucket + "/role"
	var assumed atomic.Int32
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.Header.Get("Authorization"), "Credential=PROCESS/") {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		assumed.Add(1)
		fmt.Fprintf(w, `<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>%s</AccessKeyId><SecretAccessKey>%s</SecretAccessKey>`+
			`<SessionToken/><Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>`,
			s3test.AccessKey, s3test.SecretKey, time.Now().Add(2*time.Second).UTC().Format(time.RFC3339))
	}))
	defer sts.Close()
	dir := t.TempDir()
	config, login := filepath.Join(dir, "config"), filepath.Join(dir, "the login")
	logIn := func() error {
		return os.WriteFile(login, []byte(`{"Version":1,"AccessKeyId":"PROCESS","SecretAccessKey":"of the process"}`), 0o600)
	}
	profiles := fmt.Sprintf("[default]\nrole_arn = arn:aws:iam::123456789012:role/backup\nsource_profile = base\n"+
		"[profile base]\ncredential_process = /bin/cat %q\n", login)
	log, err := os.Create(filepath.Join(dir, "log"))
	if err := errors.Join(err, logIn(), os.WriteFile(config, []byte(profiles), 0o600)); err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	troupe := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), cmdtest.Binary(t), args...)
		cmd.Env = []string{"HOME=" + dir, "PATH=" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true",
			"AWS_CONFIG_FILE=" + config, "AWS_ENDPOINT_URL_S3=" + store.URL, "AWS_ENDPOINT_URL_STS=" + sts.URL}
		return cmd
	}
	awaitLogged := func(text string) {
		t.Helper()
		wait.NoError(t, func() error {
			now, err := os.ReadFile(log.Name())
			if err != nil || !bytes.Contains(now, []byte(text)) {
				return fmt.Errorf("%q is not logged: %v\n%s", text, err, now)
			}
			noCredentials(t, now)
			return nil
		})
	}

	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1")
	c := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	cmd := troupe("backup", cmdtest.ConfigOf(s), "--to", location, "--every", "200ms")
	cmd.Stderr = log
	backups, err := subprocess.Spawn(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = backups.Kill() }) // the process may have exited already
	awaitLogged("role/backup")               // the identity in use
	awaitLogged("backup published")
	if err := os.Remove(login); err != nil {
		t.Fatal(err)
	}
	awaitLogged("the login") // in cat's complaint
	before := assumed.Load()
	cmdtest.Create(t, c, "/late", wire.ModePersistent)
	if err := logIn(); err != nil {
		t.Fatal(err)
	}
	wait.NoError(t, func() error {
		if assumed.Load() == before {
			return errors.New("the continuous backup has not assumed the role again")
		}
		return nil
	})
	wait.NoError(t, func() error {
		out, err := troupe("restore", cmdtest.ConfigOf(s), "--from", location, "--path", "/late", "--as", "/copy", "--apply").CombinedOutput()
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
	cmdtest.Expect(t, 0, `data: "of /late"`, "export", "--server", s.Addr, "--path", "/copy")
}
