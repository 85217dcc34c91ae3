package config

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/security/certtest"
)

// TestLoad_WarnsOfExpiredIntermediateCA: clients reject a server whose chain has an expired intermediate CA, so Load
// warns about it.
func TestLoad_WarnsOfExpiredIntermediateCA(t *testing.T) {
	soon := certtest.NamedTemplate("middle")
	soon.IsCA, soon.Expiry = true, time.Now().Add(10*24*time.Hour)
	root := certtest.NewCA(t, "root")
	middle := root.Issue(t, soon)
	stores := t.TempDir()
	certtest.Write(t, stores,
		map[string][]byte{"own.pem": append(middle.Issue(t, certtest.NamedTemplate("own")).PEM(t), middle.CertificatePEM()...),
			"ca.pem": root.CertificatePEM()})
	dir := write(t,
		map[string]string{"zoo.cfg": smallest + "secureClientPort=2281\nssl.keyStore.location=" + stores +
			"/own.pem\nssl.trustStore.location=" + stores + "/ca.pem\n"})
	c, warnings, err := Load(filepath.Join(dir, "zoo.cfg"))
	if err != nil {
		t.Fatal(err)
	}
	if said := describeWarnings(warnings); !strings.Contains(said, `"CN=middle" expires on`) {
		t.Errorf("warnings = %q, want one about the expiry of CN=middle", said)
	}
	if got, want := c.FirstExpiry(), middle.Certificate.NotAfter; !got.Equal(want) {
		t.Errorf("the first expiry is %v, want %v", got, want)
	}
}
