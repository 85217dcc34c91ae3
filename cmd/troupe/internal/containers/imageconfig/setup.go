package imageconfig

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"troupe/actors/config"
	"troupe/actors/sys/proc"
	"troupe/persistence/fileid"
)

// DefaultConfDir is the directory of the zoo.cfg, unless ZOO_CONF_DIR names another.
const DefaultConfDir = "/conf"

// Setup is the configuration that Read derives from a container's command, variables and volumes.
type Setup struct {
	// BitnamiLayout selects the defaults of Bitnami's image.
	BitnamiLayout bool
	ConfDir       string
	ServerLogDir  string
	ConfigPath    string
	// Config is what the server's loader makes of that file. It is nil if the user's file is unreadable or has no
	// dataDir, which the command then reports.
	Config *config.Preview
	MyID   string // the id to write to the data directory; "" if it has one, or needs none
	// CredentialFiles holds the contents of credential files, by name in ConfDir.
	CredentialFiles map[string]string
	// RootACLUsers are SASL users who get all permissions on the root of the tree at the first start; everybody else gets none.
	RootACLUsers []string
	// LogLevel is the server's log level, or "" for the default.
	LogLevel string
	// Warnings are warnings about variables that have no effect, and about volumes.
	Warnings []string

	lines            []string
	lineIndex        map[string]int // the index of each key in lines
	clientPort       string         // the port that the variables ask for
	portVariable     string         // the variable that does
	generatedDataDir string
	generatedLogDir  string // "" if the transaction log is in the data directory

	isNamed          bool     // ConfigPath is not the zoo.cfg in ConfDir
	keepsZooCfg      bool     // the user has named, mounted or edited the zoo.cfg
	ignoresVariables bool     // that zoo.cfg was not generated in the first place
	ownDirs          []string // the directories to create
	hasReportedData  bool     // a message names unused data, and the directories to set

	generated          generatedFiles
	jaasName           string // of the generated JAAS file, in ConfDir
	envScript          envScript
	keptFiles          []string // the names in ConfDir of the user's files that take the place of generated ones
	writtenCredentials []string // paths
	unnamedJAAS        string   // the JAAS file to use although the configuration does not name it
}

// Request is what a command asks of the container.
type Request struct {
	ConfigPath string // the file that the command reads; "" for the zoo.cfg in the configuration directory
	// MayBeAnotherServer says that a named file need not be that of the container's server, as in a restore drill. The
	// container's volumes and variables then cause warnings in place of refusals.
	MayBeAnotherServer bool
	// IgnoresServerID says that the command works without a valid server id, as clients and scripts do.
	IgnoresServerID  bool
	ScriptLogDir     string // the default of ZOO_DATA_LOG_DIR that a script has seen, and may have exported itself
	StartedAsBitnami bool   // whether the container was started by the commands of Bitnami's image
}

// Environment is the input of Read: the container's command, variables, host name and file system.
type Environment struct {
	Request
	Variables    []string // as os.Environ returns them
	Hostname     string
	MountPoints  []string // of the volumes and the mounted files
	MemoryMounts []string // the mount points of tmpfs
	EmptyDirs    []string // the mount points of volumes that Kubernetes discards with the pod
	Glob         func(pattern string) []string
	IsMounted    func(path string) bool // whether the path is in a volume
	IsPersistent func(path string) bool // whether the path is in a volume that outlives the container
	IsReadOnly   func(path string) bool // whether the path is mounted read-only
	IsSameFile   func(a, b string) bool
}

// CurrentEnvironment returns an environment with the host name and the file system of this process.
func CurrentEnvironment(r Request, variables []string) (Environment, error) {
	name, err := os.Hostname()
	if err != nil {
		return Environment{}, err
	}
	all, err := proc.Mounts("/proc/self")
	if errors.Is(err, fs.ErrNotExist) { // without /proc, there are no mounts
		err = nil
	}
	mounts := newMountTable(all)
	return Environment{Request: r, Variables: variables, Hostname: name, Glob: glob, MountPoints: mounts.points(), MemoryMounts: memoryMounts(all),
		EmptyDirs: emptyDirs(all), IsMounted: mounts.isMounted, IsPersistent: mounts.isPersistent,
		IsReadOnly: isMountedReadOnly, IsSameFile: fileid.Same}, err
}

// Read resolves the configuration, and changes nothing. Its error names every variable that cannot be honored.
func Read(e Environment) (*Setup, error) {
	v := newVariables(e.Variables)
	s := newSetup(v, e)
	if err := s.findConfig(e); err != nil {
		return s, err
	}
	if s.ignoresVariables { // a start script may use the variables of the zoo.cfg in its own way
		s.generate(newVariables(e.Variables), e)
	} else {
		s.generate(v, e)
	}
	s.configureAuth(v)
	s.log(v)

	var err error
	if s.Config, err = s.load(""); err != nil && !s.keepsZooCfg {
		v.refuse("%w", err)
	}
	if s.Config != nil {
		if e.IgnoresServerID {
			s.resolveMyID(newVariables(e.Variables), e.Hostname)
		} else {
			s.resolveMyID(v, e.Hostname)
		}
		s.findOwnDirs(v, e)
		s.checkClientPort(v)
		refuse := v.refuse
		if s.isNamed && e.MayBeAnotherServer {
			refuse = s.warn
		}
		s.refuseIgnoredData(v, e, refuse)
		startsServer := !e.IgnoresServerID // or it predicts that
		if startsServer {
			s.reportOtherData(e, refuse)
		}
		s.reportDiscardedData(e, refuse)
		s.refuseSplitBrain(v, e.Variables, refuse)
		if startsServer {
			s.warnOfKeptFiles()
		}
	}
	s.warnIneffective(v, e.Variables)
	return s, v.err()
}

func newSetup(v *variables, e Environment) *Setup {
	s := &Setup{CredentialFiles: map[string]string{}, lineIndex: map[string]int{}}
	// Bitnami's image requires one of these variables, so they identify a Bitnami setup
	s.BitnamiLayout = e.StartedAsBitnami || v.value("ALLOW_ANONYMOUS_LOGIN") != "" || v.value("ZOO_ENABLE_AUTH") != ""
	s.ConfDir = v.valueOr("ZOO_CONF_DIR", DefaultConfDir)
	s.ServerLogDir = v.valueOr("ZOO_LOG_DIR", "/logs")
	s.ConfigPath = filepath.Join(s.ConfDir, "zoo.cfg")
	s.generated = readGeneratedFiles(s.ConfDir, e)
	return s
}

// generate turns the variables into the lines of a zoo.cfg.
func (s *Setup) generate(v *variables, e Environment) {
	s.set(v, leadingSettings)
	s.servers(v, e.Hostname)
	s.set(v, trailingSettings)
	s.metrics(v)
	s.configureTLS(v, "CLIENT", "ssl.")
	s.configureTLS(v, "QUORUM", "ssl.quorum.")
	if v.enabled("ZOO_ENABLE_AUTH") {
		s.line("authProvider.1", saslProvider)
	}
	if v.enabled("ZOO_ENABLE_QUORUM_AUTH") {
		s.quorumAuth(v)
	}
	s.customKeys(v, e.Variables)
	if !s.keepsZooCfg {
		s.addDirectories(v, e)
	}
}

// load gives the configuration to the server's loader.
func (s *Setup) load(myID string) (*config.Preview, error) {
	if s.keepsZooCfg {
		return config.LoadPreview(s.ConfigPath, "", myID)
	}
	return config.LoadPreview(s.ConfigPath, s.ZooCfg(), myID)
}

// ZooCfg is the text of the generated zoo.cfg.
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

func (s *Setup) warn(format string, args ...any) {
	s.Warnings = append(s.Warnings, fmt.Sprintf(format, args...))
}

func glob(pattern string) []string {
	paths, _ := filepath.Glob(pattern) // fails only for a malformed pattern, which matches nothing
	return paths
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
		s.warn("ZOO_HEAP_SIZE=%s has no effect: the server uses the container's memory limit", heap)
	}
}
