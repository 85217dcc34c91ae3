package zkprocess

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"troupe/actors/actortest/require"
)

const (
	requireSASL = "-Dzookeeper.sessionRequireClientSASLAuth=true"
	password    = "-Dzookeeper.ssl.keyStore.password=hunter2"
)

func parseFile(t testing.TB, content string) ([]string, error) {
	path := filepath.Join(t.TempDir(), "my flags - copy")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return ParseFlags("@" + path)
}

func TestParseFlags_ReadsTheFileHoweverItWasSaved(t *testing.T) {
	const plain = requireSASL + " " + password + "\n"
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(plain)
	require.NoError(t, err)
	for name, content := range map[string]string{
		"plain":            plain,
		"byte order mark":  "\ufeff" + plain,
		"UTF-16":           wide,
		"no-break space":   strings.ReplaceAll(plain, " ", "\u00a0"),
		"CR and a comment": "# it's caf\xe9 -Dzookeeper.skipACL=yes\r" + strings.ReplaceAll(plain, " ", "\r"),
		"each in quotes":   `"` + requireSASL + `" '` + password + `'`,
	} {
		if got, err := parseFile(t, content); err != nil || !slices.Equal(got, []string{requireSASL, password}) {
			t.Errorf("%s: got %q, %v; want both flags", name, got, err)
		}
	}
}

func TestParseFlags_AcceptsWhatStartScriptsPass(t *testing.T) {
	const flags = "-server -ea -Xmx1g -XX:+UseG1GC -Xlog:gc*:file=/var/log/gc.log:time -verbose:gc -javaagent:/jmx.jar=7071:/jmx.yml " +
		"-cp /a.jar:/lib/* --add-opens java.base/java.lang=ALL-UNNAMED --enable-preview -Dcom.sun.management.jmxremote " +
		"-Dzookeeper.log.dir= -Dzookeeper.root.logger=INFO,CONSOLE -Djava.security.auth.login.config=/jaas.conf -Dconfig=x " +
		"-Djava.security.egd=file:/dev/./urandom -Dzookeeper.ssl.keyStore.password=a-D$b#c"
	got, err := parseFile(t, flags+` '-XX:OnOutOfMemoryError=kill -9 %p' -Dpw='$a' -Dpath='a\b'`)
	if want := append(strings.Fields(flags), "-XX:OnOutOfMemoryError=kill -9 %p", "-Dpw=$a", `-Dpath=a\b`); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestParseFlags_RefusesAWordThatItDoesNotUnderstand(t *testing.T) {
	for line, want := range map[string]string{
		`SERVER_JVMFLAGS="` + password + `"`:            "word 1 (SERVER_JVMFLAGS=...) is no JVM flag",
		`export JVMFLAGS="` + requireSASL + `"`:         "word 1 is no JVM flag",
		`Environment="KAFKA_OPTS=` + requireSASL + `"`:  "is no JVM flag",
		`"` + password + " " + requireSASL + `"`:        "has several flags",
		`"-Xmx1g ` + requireSASL + `"`:                  "has several flags",
		"-Xmx1g," + requireSASL:                         "has several flags",
		password + `"`:                                  "not closed",
		password + " hunter2":                           "word 2 is no JVM flag",
		"java\x00" + requireSASL:                        "NUL",
		"\u2013" + requireSASL[1:]:                      "is no JVM flag",
		"\u201c" + requireSASL + "\u201d":               "is no JVM flag",
		"-" + requireSASL:                               "is no JVM flag",
		"-d" + requireSASL[2:]:                          "is no JVM flag",
		"-" + requireSASL[2:]:                           "is no JVM flag",
		"-D " + requireSASL[2:]:                         "is no JVM flag",
		strings.Replace(requireSASL, "=", ":", 1):       "is no JVM flag",
		"-Dzookeeper.superUser=${ADMIN:-root}":          "shell variable",
		"-Dzookeeper.superUser=$(whoami)":               "shell variable",
		"-Dzookeeper.superUser=zk/${HOST}":              "shell variable",
		"-cp " + requireSASL:                            "needs a value",
		"$MORE_FLAGS":                                   "is no JVM flag",
		"-Dzookeeper.ssl.keyStore.password=${PASSWORD}": "shell variable",
		"@more":                               "is no JVM flag",
		password + `\`:                        "backslash",
		password + "\xe9":                     "not valid UTF-8",
		"-DsessionRequireClientSASLAuth=true": "did you mean -Dzookeeper.sessionRequireClientSASLAuth?",
		"-Dzookeeper.sessionRequireClientSaslAuth=true":  "did you mean -Dzookeeper.sessionRequireClientSASLAuth?",
		"-Dzookeeper.java.security.auth.login.config=/j": "did you mean -Djava.security.auth.login.config?",
	} {
		got, err := parseFile(t, "-Xmx1g\n"+line+"\n")
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "line 2") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %q, %v; want an error with line 2 and %q, and no password", line, got, err, want)
		}
	}
	if got, err := parseFile(t, "# nothing\n"); err == nil {
		t.Errorf("an empty file: got %q, want an error", got)
	}
}

// FuzzParseFlags_LosesNoSetting puts any text around a flag.
func FuzzParseFlags_LosesNoSetting(f *testing.F) {
	for _, around := range [][2]string{{"", ""}, {`A="`, `"`}, {"-cp ", ""}, {"-Xmx1g\u00a0", "\r"}, {"'-Xmx1g ", "'"}, {"-Da=", ""}} {
		f.Add(around[0], around[1])
	}
	f.Fuzz(func(t *testing.T, before, after string) {
		if strings.Contains(before, "#") || strings.HasPrefix(before, "\xff") || strings.HasPrefix(before, "\xfe") {
			return // the flag may be in a comment, or the text in UTF-16
		}
		flags, err := parseGiven("flags", []byte(before+requireSASL+after), nil)
		if err == nil && !slices.ContainsFunc(flags, func(flag string) bool { return strings.HasPrefix(flag, requireSASL) }) {
			t.Errorf("got %q, want the flag or an error", flags)
		}
	})
}
