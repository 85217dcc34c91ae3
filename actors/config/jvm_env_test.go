package config

import (
	"path/filepath"
	"strings"
	"testing"
)

const smallest = "dataDir=data\nclientPort=2181\n"

// TestLoad_AppliesFlagsFromGenericJavaEnvironmentVariables: system properties in JVM variables that other programs
// share are applied, with a warning.
func TestLoad_AppliesFlagsFromGenericJavaEnvironmentVariables(t *testing.T) {
	for _, name := range []string{"KAFKA_OPTS", "EXTRA_ARGS", "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS"} {
		t.Run(name, func(t *testing.T) {
			dir := write(t, map[string]string{"zoo.cfg": smallest, "jaas.conf": `Server { DigestLoginModule required user_bob="${of.bob}"; };`})
			t.Setenv(name, "-Dlog4j.x=y -Dof.bob=pw -Djute.maxbuffer=9000000 -Djava.security.auth.login.config=file://localhost"+dir+"/jaas.conf")
			c, warnings, err := Load(filepath.Join(dir, "zoo.cfg"))
			if err != nil {
				t.Fatal(err)
			}
			if c.JuteMaxBuffer != 9000000 || c.Secure.Login.Users["bob"] != "pw" {
				t.Errorf("jute.maxbuffer = %d, users = %v; want 9000000, and bob with his password", c.JuteMaxBuffer, c.Secure.Login.Users)
			}
			if said := describeWarnings(warnings); !strings.Contains(said, "-Djute.maxbuffer: this flag from the environment is applied") ||
				strings.Contains(said, "log4j") {
				t.Errorf("warnings = %q, want one about jute.maxbuffer and none about log4j", said)
			}
		})
	}
}

// TestLoad_JavaOptionsOverrideOtherFlags: flags in _JAVA_OPTIONS win, because Java appends them to its command line.
func TestLoad_JavaOptionsOverrideOtherFlags(t *testing.T) {
	t.Setenv("JVMFLAGS", "-Dzookeeper.snapCount=5")
	t.Setenv("_JAVA_OPTIONS", "-Dzookeeper.snapCount=6")
	c, _, err := Load(filepath.Join(write(t, map[string]string{"zoo.cfg": smallest}), "zoo.cfg"))
	if err != nil {
		t.Fatal(err)
	}
	if c.SnapCount != 6 {
		t.Errorf("snapCount = %d, want 6", c.SnapCount)
	}
}
