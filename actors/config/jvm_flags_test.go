package config

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestLoad_AppliesJVMFlagsLikeApache checks that typical JVM flags yield the same settings as in Apache ZooKeeper.
func TestLoad_AppliesJVMFlagsLikeApache(t *testing.T) {
	const plain = "dataDir=@/data\nclientPort=2181\n"
	for _, c := range []struct {
		name     string
		env      map[string]string
		files    map[string]string
		cfg      string // zoo.cfg lines appended to the base configuration
		want     string // how the result differs from the base configuration
		problems string
	}{
		{name: "environment", env: map[string]string{"SERVER_JVMFLAGS": "-Xmx1g -Dzookeeper.snapCount=5 -Djute.maxbuffer=4194304"},
			want: "JuteMaxBuffer: 4194304\nSnapCount: 5\n"},
		{name: "JVMFLAGS come later", env: map[string]string{"SERVER_JVMFLAGS": "-Dzookeeper.snapCount=5", "JVMFLAGS": "-Dzookeeper.snapCount=6"},
			want: "SnapCount: 6\nwarning: SERVER_JVMFLAGS in the environment: -Dzookeeper.snapCount: ignored: JVMFLAGS in the environment sets it, too\n"},
		{name: "the arguments of Kafka's script", env: map[string]string{"EXTRA_ARGS": "-name zookeeper -loggc -Dzookeeper.snapCount=5"},
			want: "SnapCount: 5\nwarning: EXTRA_ARGS in the environment: -Dzookeeper.snapCount: this flag from the environment is applied, " +
				"for compatibility with Kafka's ZooKeeper start scripts; unset EXTRA_ARGS if the flag is not meant for this server\n"},
		{name: "those of Kafka's scripts",
			env: map[string]string{"KAFKA_OPTS": "-Dzookeeper.snapCount=5 -Dkafka.logs.dir=/x", "JAVA_TOOL_OPTIONS": "-Dzookeeper.snapCount=6"},
			want: "SnapCount: 5\nwarning: JAVA_TOOL_OPTIONS in the environment: -Dzookeeper.snapCount: ignored: KAFKA_OPTS in the environment sets it, too\n" +
				"warning: KAFKA_OPTS in the environment: -Dzookeeper.snapCount: this flag from the environment is applied, " +
				"for compatibility with Kafka's ZooKeeper start scripts; unset KAFKA_OPTS if the flag is not meant for this server\n"},
		{name: "the file wins", env: map[string]string{"JVMFLAGS": "-Dzookeeper.snapCount=5 -Dzookeeper.maxCnxns=7"}, cfg: "snapCount=100000\nmaxCnxns=7\n",
			want: "MaxCnxns: 7\nSnapCount: 100000\nwarning: JVMFLAGS in the environment: -Dzookeeper.snapCount: ignored: @/zoo.cfg:3 sets it, too\n"},
		{name: "java.env behind zookeeper-env.sh", files: map[string]string{
			"zookeeper-env.sh": "export JVMFLAGS=-Dzookeeper.snapCount=5\nZK_SERVER_HEAP=500\n",
			"java.env":         "# more\nexport JVMFLAGS=\"-Dzookeeper.maxCnxns=7 $JVMFLAGS\"\n"},
			want: "MaxCnxns: 7\nSnapCount: 5\n"},
		{name: "Debian's file", env: map[string]string{"JAVA_OPTS": "-Dzookeeper.maxCnxns=7"}, files: map[string]string{
			"environment": "ZOOCFGDIR=/etc/zookeeper/conf\nJAVA_OPTS=\"$JAVA_OPTS -Dzookeeper.snapCount=5\"\n"},
			want: "SnapCount: 5\n"},
		{name: "quotes, continued lines and other variables", files: map[string]string{"java.env": `
HEAP='-Xms1g -Xmx1g'
MORE=-Dzookeeper.maxCnxns=7; MORE+=' -Dzookeeper.enforceQuota=true'
export SERVER_JVMFLAGS="${HEAP} \
  -Dzookeeper.snapCount=5 \
  $MORE ${NOT_SET:--Dzookeeper.extendedTypesEnabled=false}" JAVA_HOME=/opt/java
`}, want: "MaxCnxns: 7\nExtendedTypes: false\nEnforceQuota: true\nSnapCount: 5\n"},
		{name: "Windows' line ends and a mark", files: map[string]string{"java.env": "\ufeffexport JVMFLAGS=\"-Dzookeeper.snapCount=5\"\r\n"},
			want: "SnapCount: 5\n"},
		{name: "quotes that reach the value", env: map[string]string{"JVMFLAGS": `"-Dzookeeper.snapCount=5" -Dzookeeper.ensembleAuthName="a"`},
			want: "EnsembleAuthNames: [a]\nSnapCount: 5\n"},
		{name: "unset", env: map[string]string{"JVMFLAGS": "-Dzookeeper.snapCount=5"}, files: map[string]string{"java.env": "unset JVMFLAGS"}},
		{name: "what protects", env: map[string]string{"SERVER_JVMFLAGS": "-Dzookeeper.enforce.auth.enabled=true"},
			problems: "SERVER_JVMFLAGS in the environment: -Dzookeeper.enforce.auth.enabled=true: no client could authenticate: " +
				"enforce.auth.schemes has to name digest, sasl or x509"},
		{name: "what protects, in a file", files: map[string]string{"java.env": "JVMFLAGS=\"-Dx=1 \\\n-Dzookeeper.sessionRequireClientSASLAuth=true\"\n"},
			problems: "@/java.env:2: -Dzookeeper.sessionRequireClientSASLAuth=true: no client could authenticate: " +
				"SASL requires java.security.auth.login.config=FILE, a JAAS file with the users"},
		{name: "what protects, switched off in the zoo.cfg", env: map[string]string{"JVMFLAGS": "-Dzookeeper.enforce.auth.enabled=true"},
			cfg:  "enforce.auth.enabled=false\n",
			want: "warning: JVMFLAGS in the environment: -Dzookeeper.enforce.auth.enabled: ignored: @/zoo.cfg:3 sets it, too\n"},
		{name: "no effect", env: map[string]string{"JVMFLAGS": "-Dzookeeper.nonsense=1 -Dzookeeper.preAllocSize=1 -Dlog4j.debug -DskipACL=yes"},
			want: "warning: JVMFLAGS in the environment: -Dzookeeper.nonsense: unknown key, ignored\n" +
				"warning: JVMFLAGS in the environment: -Dzookeeper.preAllocSize: " +
				"ignored: the setting tunes ZooKeeper's storage, and Troupe has its own file format\n" +
				"warning: JVMFLAGS in the environment: -Dlog4j.debug: ignored: this flag is meant for a JVM, and Troupe does not run on one\n" +
				"warning: JVMFLAGS in the environment: -DskipACL: ignored: as in Apache ZooKeeper, this flag must be written as -Dzookeeper.skipACL\n"},
		{name: "dashes and quotes of a word processor", env: map[string]string{"JVMFLAGS": "\u2013Dzookeeper.enforce.auth.enabled=true"},
			problems: "JVMFLAGS in the environment: \u2013Dzookeeper.enforce.auth.enabled: not a valid Java flag; want -Dzookeeper.NAME=VALUE"},
		{name: "what gives up a protection", env: map[string]string{"JVMFLAGS": "-Dzookeeper.skipACL=yes"}, want: "SkipACL: true\n"},
		{name: "what needs a shell", files: map[string]string{"java.env": `JVMFLAGS="-Dzookeeper.snapCount=$(touch @/ran; echo 5) -Dzookeeper.maxCnxns=7"
if [ -n "$X" ]; then
  JVMFLAGS="$JVMFLAGS -Dzookeeper.enforceQuota=true"
fi
. /etc/default/zookeeper
ulimit -n 4096
`}, want: "MaxCnxns: 7\n" +
			"warning: @/java.env:1: -Dzookeeper.snapCount: ignored: Troupe cannot evaluate this shell syntax; put the resulting setting directly in zoo.cfg\n" +
			"warning: @/java.env:3: -Dzookeeper.enforceQuota: ignored: Troupe cannot evaluate this shell syntax; " +
			"put the resulting setting directly in zoo.cfg\n" +
			"warning: @/java.env:5: \". /etc/default/zookeeper\": ignored: Troupe cannot evaluate this shell syntax; " +
			"put the resulting setting directly in zoo.cfg\n"},
		{name: "what protects and needs a shell", files: map[string]string{"java.env": "test -e /x && JVMFLAGS=-Dzookeeper.enforce.auth.enabled=true\n"},
			problems: "@/java.env:1: -Dzookeeper.enforce.auth.enabled: " +
				"the server cannot start, because this flag may restrict access and Troupe cannot evaluate its shell syntax; " +
				"set the value directly in zoo.cfg"},
		{name: "what protects, needs a shell and contradicts a flag", env: map[string]string{"JVMFLAGS": "-Dzookeeper.enforce.auth.enabled=false"},
			files: map[string]string{"java.env": "if a; then\n  JVMFLAGS=-Dzookeeper.enforce.auth.enabled=true\nfi\n"},
			problems: "@/java.env:2: -Dzookeeper.enforce.auth.enabled: " +
				"the server cannot start, because this flag may restrict access and Troupe cannot evaluate its shell syntax; " +
				"set the value directly in zoo.cfg"},
		{name: "what is for clients", files: map[string]string{"java.env": "if a; then CLIENT_JVMFLAGS=-Dzookeeper.client.secure=true; fi\n"}},
		{name: "no script", files: map[string]string{"java.env": "JVMFLAGS=-Dzookeeper.snapCount=5\n)\n"},
			want: "SnapCount: 5\nwarning: @/java.env:2: \"the rest of the file\": the file is not a valid shell script\n"},
		{name: "no disk", env: map[string]string{"ZOO_DATADIR_AUTOCREATE_DISABLE": "1"}, want: "DataDirAutocreate: false\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, name := range slices.Concat([]string{noAutocreate, debianVariable, javaOptionsVariable}, sharedVariables, flagVariables) {
				t.Setenv(name, c.env[name])
			}
			files := map[string]string{"zoo.cfg": plain + c.cfg}
			maps.Copy(files, c.files)
			dir := write(t, files)
			got, warnings, err := Load(filepath.Join(dir, "zoo.cfg"))
			if err != nil {
				if said := strings.ReplaceAll(err.Error(), dir, "@"); said != c.problems {
					t.Errorf("got\n%s\nwant\n%s", said, c.problems)
				}
				return
			}
			from := defaults()
			from.DataDir, from.DataLogDir, from.ClientPort = dir+"/data", dir+"/data", 2181
			from.fillSessionTimeouts()
			if d := describe(got, from) + strings.ReplaceAll(describeWarnings(warnings), dir, "@"); d != c.want || c.problems != "" {
				t.Errorf("got\n%swant\n%s%s", d, c.want, c.problems)
			}
			if ran, _ := filepath.Glob(dir + "/ran"); len(ran) > 0 {
				t.Error("loading the configuration executed a command from a shell script")
			}
		})
	}
}

// TestLoad_AppliesEnvironmentWithoutFile: JVM flags in environment variables apply even without a zoo.cfg.
func TestLoad_AppliesEnvironmentWithoutFile(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("JVMFLAGS", "-Dzookeeper.snapCount=5")
	got, warnings, err := Load("")
	want := Default()
	want.SnapCount, want.DataDir, want.DataLogDir = 5, got.DataDir, got.DataLogDir
	if d := describe(got, want); d != "" || len(warnings) > 0 || err != nil || !filepath.IsAbs(got.DataDir) {
		t.Errorf("differences %q, warnings %v, error %v; want none", d, warnings, err)
	}
	t.Setenv("JVMFLAGS", "-Dzookeeper.enforce.auth.enabled=true")
	if _, _, err := Load(""); err == nil {
		t.Error("Load ignored the flag enforce.auth.enabled, want an error")
	}
}

func TestEnvironment_IncludesVariablesSetByEnvScripts(t *testing.T) {
	dir := t.TempDir()
	const script = "ZOO_LOG_DIR=/var/log/$USER # a comment\nexport ZOOPIDFILE=\"/run/zk.pid\"\nZOO_LOG_FILE=$(date).log\n"
	if err := os.WriteFile(filepath.Join(dir, "zookeeper-env.sh"), []byte(script), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("USER", "zk")
	t.Setenv("ZOO_LOG_DIR", "/elsewhere")
	value := EnvFromStartScripts(dir)
	for name, want := range map[string]string{"ZOO_LOG_DIR": "/var/log/zk", "ZOOPIDFILE": "/run/zk.pid", "ZOO_LOG_FILE": "", "NONE": "", "USER": "zk"} {
		if got := value(name); got != want {
			t.Errorf("%s=%q, want %q", name, got, want)
		}
	}
}
