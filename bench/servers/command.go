package servers

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"troupe/actors/admin/faultsocket"
)

// The jars of Debian's packages libzookeeper-java and libslf4j-java. The manifest of zookeeper.jar names all
// other jars that it needs.
const (
	zookeeperJar = "/usr/share/java/zookeeper.jar"
	slf4jJar     = "/usr/share/java/slf4j-simple.jar"
)

// ClassPath is the Java class path of Debian's ZooKeeper, for servers and clients. They log to standard error.
const ClassPath = zookeeperJar + ":" + slf4jJar

// logbackConfig is for a class path with logback, as in Apache's releases. Without a configuration, logback logs every
// request at level debug.
const (
	logbackName   = "logback.xml"
	logbackConfig = `<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{ISO8601} [%thread] %level %logger - %msg%n</pattern></encoder>
  </appender>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
`
)

const defaultHeap = "512m"

// CheckInstalled returns nil if servers of this kind can run on this machine, and otherwise an error that names what
// is missing.
func CheckInstalled(kind Kind) error {
	program := "go"
	if kind == Apache {
		program = "java"
		for _, jar := range []string{zookeeperJar, slf4jJar} {
			if _, err := os.Stat(jar); err != nil {
				return fmt.Errorf("the packages zookeeper and libslf4j-java of Debian are needed: %w", err)
			}
		}
	}
	if _, err := exec.LookPath(program); err != nil {
		return fmt.Errorf("cannot run a server of kind %s: %w", kind, err)
	}
	return nil
}

// command is the command that starts the server.
func command(spec ServerSpec) (*exec.Cmd, error) {
	config := filepath.Join(spec.Dir, configName)
	env := os.Environ()
	var cmd *exec.Cmd
	switch spec.Kind {
	case Troupe:
		if spec.Binary == "" {
			return nil, fmt.Errorf("no binary given for a server of kind %s", spec.Kind)
		}
		cmd = exec.Command(spec.Binary, append([]string{"server", "--config", config}, spec.Args...)...)
		env = append(env, faultsVariable+"="+faultsocket.Name)
	case Apache:
		if err := os.WriteFile(filepath.Join(spec.Dir, logbackName), []byte(logbackConfig), 0o644); err != nil {
			return nil, err
		}
		cmd = javaCommand(spec, config)
	default:
		return nil, fmt.Errorf("unknown kind of server %q", spec.Kind)
	}
	cmd.Dir = spec.Dir
	cmd.Env = append(env, spec.Env...)
	return cmd, nil
}

func javaCommand(spec ServerSpec, config string) *exec.Cmd {
	java, heap := spec.Binary, spec.JVMHeap
	if java == "" {
		java = "java"
	}
	if heap == "" {
		heap = defaultHeap
	}
	args := []string{
		"-Xmx" + heap,
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
		"-Dorg.slf4j.simpleLogger.showDateTime=true",
		"-Dlogback.configurationFile=" + filepath.Join(spec.Dir, logbackName),
		"-Dzookeeper.jmx.log4j.disable=true",
	}
	args = append(args, spec.Args...)
	args = append(args, "-cp", cmp.Or(spec.ClassPath, ClassPath), "org.apache.zookeeper.server.quorum.QuorumPeerMain", config)
	return exec.Command(java, args...)
}

// UseNetty makes ZooKeeper serve its clients with Netty instead of NIO.
func (s *ServerSpec) UseNetty() {
	s.Config = append(s.Config, "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory")
	if s.Kind != Apache || s.ClassPath != "" { // only Debian's package needs extra jars: an Apache release bundles Netty
		return
	}
	s.ClassPath = ClassPath
	for _, part := range []string{"buffer", "codec", "common", "handler", "resolver", "transport", "transport-native-unix-common", "transport-native-epoll"} {
		s.ClassPath += ":/usr/share/java/netty-" + part + ".jar"
	}
}
