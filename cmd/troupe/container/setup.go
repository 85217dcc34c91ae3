package container

import (
	"fmt"
	"os"
	"strings"
)

// Setup is the configuration that Read derives from a container's environment variables, and WriteFilesAndDropRoot writes to disk.
type Setup struct {
	// BitnamiLayout selects the defaults and directories of Bitnami's image.
	BitnamiLayout bool
	ConfDir       string
	DataDir       string
	OwnedDirs     []string // all of the server's directories, which its user must own
	MyID          string   // "" if the server gets its id automatically
	// CredentialFiles holds the contents of credential files, by name in ConfDir.
	CredentialFiles map[string]string
	// RootACLUsers are SASL users who get all permissions on the root of the tree at the first start; everybody else gets none.
	RootACLUsers []string
	// ClientPort is the plaintext client port.
	ClientPort string
	// LogLevel is the server's log level, or "" for the default.
	LogLevel string
	// Warnings are warnings about variables that have no effect.
	Warnings []string
	// RegenerateConfig makes WriteFilesAndDropRoot replace a zoo.cfg that it wrote at an earlier start of the container.
	RegenerateConfig bool

	lines     []string
	lineIndex map[string]int // the index of each key in lines
}

// Environment is the input of Read: the container's variables, host name and file system.
type Environment struct {
	Variables        []string // as os.Environ returns them
	Hostname         string
	StartedAsBitnami bool // whether the container was started by the commands of Bitnami's image
	PathExists       func(path string) bool
}

// CurrentEnvironment returns the environment of this process.
func CurrentEnvironment(bitnami bool) (Environment, error) {
	name, err := os.Hostname()
	return Environment{Variables: os.Environ(), Hostname: name, StartedAsBitnami: bitnami, PathExists: exists}, err
}

// Read parses the variables. Its error names every variable that cannot be honored.
func Read(e Environment) (*Setup, error) {
	all := make(map[string]string, len(e.Variables))
	for _, pair := range e.Variables {
		name, value, _ := strings.Cut(pair, "=")
		all[name] = value
	}
	v := &variables{get: func(name string) string { return all[name] }}
	s := &Setup{CredentialFiles: map[string]string{}, lineIndex: map[string]int{}}
	// Bitnami's image requires one of these variables, so they identify a Bitnami setup
	s.BitnamiLayout = e.StartedAsBitnami || v.value("ALLOW_ANONYMOUS_LOGIN") != "" || v.value("ZOO_ENABLE_AUTH") != ""
	s.resolveDirectories(v, e.PathExists)
	s.set(v, leadingSettings)
	s.servers(v, e.Hostname)
	s.set(v, trailingSettings)
	s.metrics(v)
	s.configureTLS(v, "CLIENT", "ssl.")
	s.configureTLS(v, "QUORUM", "ssl.quorum.")
	s.configureAuth(v)
	s.log(v)
	s.customKeys(v, e.Variables)
	s.warnUnknown(e.Variables)
	return s, v.err()
}

// ZooCfg is the text of the zoo.cfg.
func (s *Setup) ZooCfg() string { return strings.Join(s.lines, "\n") + "\n" }

// line sets a zoo.cfg key, replacing an earlier value.
func (s *Setup) line(key, value string) {
	at, there := s.lineIndex[key]
	if !there {
		at = len(s.lines)
		s.lineIndex[key], s.lines = at, append(s.lines, "")
	}
	s.lines[at] = key + "=" + value
}

// Bitnami's image keeps its data in a volume. These paths exist only if that volume is mounted.
const (
	bitnamiVolume = "/bitnami"
	bitnamiData   = "/bitnami/zookeeper/data"
)

// resolveDirectories determines the data, WAL and configuration directories. If an earlier release has put data in another
// directory, that directory stays in use.
func (s *Setup) resolveDirectories(v *variables, exists func(path string) bool) {
	data, log := "/data", "/datalog"
	if s.BitnamiLayout && exists(bitnamiVolume) && !exists("/data/myid") {
		data = bitnamiData
	}
	if s.BitnamiLayout && !exists("/datalog/troupe") {
		log = ""
	}
	s.DataDir = v.valueOr("ZOO_DATA_DIR", data)
	log = v.valueOr("ZOO_DATA_LOG_DIR", log)
	s.ConfDir = v.valueOr("ZOO_CONF_DIR", "/conf")
	s.OwnedDirs = []string{s.DataDir, v.valueOr("ZOO_LOG_DIR", "/logs")}
	s.line("dataDir", s.DataDir)
	if log != "" {
		s.OwnedDirs = append(s.OwnedDirs, log)
		s.line("dataLogDir", log)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// metrics sets up the port for Prometheus.
func (s *Setup) metrics(v *variables) {
	if v.enabled("ZOO_ENABLE_PROMETHEUS_METRICS") {
		s.line("metricsProvider.className", "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider")
		s.line("metricsProvider.httpPort", v.valueOr("ZOO_PROMETHEUS_METRICS_PORT_NUMBER", "7000"))
	}
}

// logLevels maps Java's log levels to this server's.
var logLevels = map[string]string{"ALL": "trace", "TRACE": "trace", "DEBUG": "debug", "INFO": "info", "WARN": "warn", "ERROR": "error",
	"FATAL": "error", "OFF": "error"}

func (s *Setup) log(v *variables) {
	name := strings.ToUpper(v.value("ZOO_LOG_LEVEL"))
	level, known := logLevels[name]
	if name != "" && !known {
		v.refuse("ZOO_LOG_LEVEL is %q; want TRACE, DEBUG, INFO, WARN or ERROR", name)
	}
	s.LogLevel = level
	if v.enabled("BITNAMI_DEBUG") {
		s.LogLevel = "debug"
	}
	if heap := v.value("ZOO_HEAP_SIZE"); heap != "" && heap != "1024" {
		s.Warnings = append(s.Warnings, fmt.Sprintf("ZOO_HEAP_SIZE=%s has no effect: the server uses the container's memory limit", heap))
	}
}
