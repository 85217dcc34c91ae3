package config

import (
	"slices"
	"testing"
)

func TestRequiredPaths_HaveOnlyAKrb5ConfThatIsNamed(t *testing.T) {
	for path, want := range map[string]bool{"/etc/zookeeper/conf/krb5.conf": true, defaultKrb5Conf: false} {
		var c Config
		c.Secure.Login.Kerberos = &Kerberos{Conf: path}
		if got := slices.Contains(c.RequiredPaths(), RequiredPath{Path: path, Use: ForSettings}); got != want {
			t.Errorf("%s is required: got %t, want %t", path, got, want)
		}
	}
}
