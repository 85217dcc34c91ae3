package gateway

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/security/sasl"
)

func TestAuthenticator_KerberosNeverFallsBackToPasswords(t *testing.T) {
	keys, dir := keytab.New(), t.TempDir()
	require.NoError(t, keys.AddEntry("zookeeper/zk1", "EXAMPLE.COM", "key", time.Now(), 1, etypeID.RC4_HMAC))
	data, err := keys.Marshal()
	require.NoError(t, errors.Join(err, os.WriteFile(filepath.Join(dir, "valid"), data, 0o600)))
	for file, want := range map[string]string{"valid": "Kerberos", "missing": "no such file"} {
		cfg := config.Default()
		cfg.Secure.Login.Users = map[string]sasl.Password{"bob": "b"}
		cfg.Secure.Login.Kerberos = &config.Kerberos{KeyTab: filepath.Join(dir, file), Principal: "zookeeper/zk1@EXAMPLE.COM"}
		if _, err := authenticator(&cfg, zerolog.Nop()).NewSASLServer().Step([]byte{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("with a %s keytab, DIGEST-MD5 gets %v, want an error with %q", file, err, want)
		}
	}
}
