package credentials

import (
	"reflect"
	"strings"
	"testing"
)

const sampleContext = "# comment\nserver=zk1:2281,zk2/app\ntls-ca=ca.pem\ntls-cert=/keys/me.pem\nauth-file=me.auth\n"

func TestContext_IsReadHoweverItWasSaved(t *testing.T) {
	want := &Context{Server: "zk1:2281,zk2/app", Addresses: []string{"zk1:2281", "zk2:2181"}, CA: "/site/ca.pem", Cert: "/keys/me.pem", AuthFile: "/site/me.auth"}
	for _, text := range []string{sampleContext, "\uFEFF" + strings.ReplaceAll(sampleContext, "\n", " \r\n"), strings.ReplaceAll(sampleContext, "=", " = ")} {
		if got, err := parseContext([]byte(text), "/site"); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %+v, %v, want %+v", text, got, err, want)
		}
	}
}

func TestContext_IsRefusedWithoutShowingAPassword(t *testing.T) {
	for text, want := range map[string]string{
		"":                               "no line server=",
		"sasl:super:hunter2\n":           "line 1: want KEY=VALUE",
		"server=a\nauth=sasl:a:hunter2":  "line 2: want KEY=VALUE",
		"server=a\nserver=b":             "set twice",
		"server=a\ntls-ca=":              "line 2",
		"server=a\ntls-key=hunter2.pem ": "needs tls-cert",
	} {
		if _, err := parseContext([]byte(text), "/"); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}

func FuzzContext(f *testing.F) {
	f.Add([]byte(sampleContext))
	f.Fuzz(func(t *testing.T, data []byte) {
		if c, err := parseContext(data, "/"); err == nil && (len(c.Addresses) == 0 || !c.HasAddresses(c.Addresses)) {
			t.Errorf("%q gives a context without an address: %+v", data, c)
		}
	})
}
