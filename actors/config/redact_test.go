package config

import (
	"strings"
	"testing"

	"troupe/wire/properties"
)

func TestRedactedText_HidesSecrets(t *testing.T) {
	for text, want := range map[string]string{
		"tickTime=2000\n":                                                                      "tickTime=2000\n",
		"quorumSecret=abc\nclientPort=1\n":                                                     "quorumSecret=<hidden>\nclientPort=1\n",
		"  quorumSecret : abc\\\n  def\nclientPort=1":                                          "quorumSecret=<hidden>\nclientPort=1",
		"ssl.quorum.keyStore.password = x y\n":                                                 "ssl.quorum.keyStore.password=<hidden>\n",
		"quorumSecretFile=/etc/s\nssl.keyStore.passwordPath=/p":                                "quorumSecretFile=/etc/s\nssl.keyStore.passwordPath=/p",
		"-Dzookeeper.DigestAuthenticationProvider.superDigest=super:x=":                        "-Dzookeeper.DigestAuthenticationProvider.superDigest=<hidden>",
		"#quorumSecret=old\n":                                                                  "# <hidden>\n",
		"! the password was abc\n# tickTime=1\n":                                               "# <hidden>\n# tickTime=1\n",
		"ssl.keyStore.password\\\n=abc\ntickTime=1":                                            "ssl.keyStore.password=<hidden>\ntickTime=1",
		"ssl.keyStore.pass\\u0077ord=abc":                                                      "ssl.keyStore.password=<hidden>",
		"quorumSecret=abc\\":                                                                   "quorumSecret=<hidden>",
		"a=1\rb=2\rquorumSecret=abc":                                                           "a=1\nb=2\nquorumSecret=<hidden>",
		"tickTime=2000\r\nquorumSecret=abc\r\n":                                                "tickTime=2000\nquorumSecret=<hidden>\n",
		"tickTime=2000\rquorumSecret=abc\rclientPort=1\r":                                      "tickTime=2000\nquorumSecret=<hidden>\nclientPort=1\n",
		"tickTime=2000\nquorumSecret=abc\nclientPort=1\rinitLimit=10\nssl.keyStore.password=x": "tickTime=2000\nquorumSecret=<hidden>\nclientPort=1\ninitLimit=10\nssl.keyStore.password=<hidden>",
		"":                           "",
		"my.token=abc\nbackup.pwd=x": "my.token=<hidden>\nbackup.pwd=<hidden>",
		"proxy=http://u:p@host/":     "proxy=<hidden>",
		"DigestAuthenticationProvider.superDigset=super:D/InIHSb7yEEbrWz8b9l71RjZJU=":                     "DigestAuthenticationProvider.superDigset=<hidden>",
		"my.id=0a1b2c3d4e5f60718293\nmy.host=zk-1.example.com:2181\nmy.dir=/var/lib/zookeeper-3.9.6/data": "my.id=<hidden>\nmy.host=zk-1.example.com:2181\nmy.dir=/var/lib/zookeeper-3.9.6/data",
		"server.1=zookeeper-0-headless1:2888:3888\n" +
			"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider": "server.1=zookeeper-0-headless1:2888:3888\n" +
			"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
	} {
		if got := properties.Redact(properties.Text{Content: text}, isSecret, isSecretComment); got != want {
			t.Errorf("%q is shown as %q, want %q", text, got, want)
		}
	}
}

// TestRedactedText_HidesSecretsOfUnknownKeys covers secrets that are embedded in a value, have an abbreviated or
// misspelled key, or are commented out.
func TestRedactedText_HidesSecretsOfUnknownKeys(t *testing.T) {
	const open = "# the port, as in clientPort=2181\n#maxClientCnxns=60\n#authProvider.1=x\nmy.keyStoreType=JKS\nmy.monkey=x\n" +
		"ssl.keyStore.passwordPath=/secret/p\n"
	shown, err := RedactedText(write(t, map[string]string{"zoo.cfg": open + `sasl.jaas.config=PlainLoginModule required username="a" password="hunter2";
java.opts=-Dmy.token=hunter2
my.url=https://example.com/hook?token=hunter2
encryption.key=hunter2
licenseKey=hunter2
my.jwt=hunter2.a.b
ssl.keyStore.pasword=hunter2
quorumSecert=hunter2
#my.token=hunter2
 ! backup.pwd = hunter2
`}) + "/zoo.cfg")
	if err != nil || strings.Contains(shown, "hunter2") || !strings.HasPrefix(shown, open) {
		t.Errorf("got error %v and this text, want the password redacted:\n%s", err, shown)
	}
}
