package retire

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"troupe/cmd/troupe/migration/inplace"
	"troupe/wire/properties"
)

// A stopped ZooKeeper is recognized by its unit's command. That may be a shell, or a wrapper script, which is read but never
// run. A unit that is wrongly taken for ZooKeeper's would be masked, so a script counts only if it ends in ZooKeeper, by exec,
// or if the unit is named after ZooKeeper: a backup job also mentions zkServer.sh and the zoo.cfg.

const (
	packagedConfig = inplace.OldPackageConfig
	maxScriptBytes = 64 << 10
)

var (
	// launcher matches the word of a command that starts ZooKeeper: its main class, or the script of Apache's archive, of
	// Kafka's, or of a distribution's package.
	launcher = regexp.MustCompile(`\.(QuorumPeerMain|ZooKeeperServerMain)$|^zkServer\.sh$|/(zkServer\.sh|zookeeper-server(-start(\.sh)?)?|init\.d/zookeeper)$`)
	// zooKeeperName matches the names that are given to ZooKeeper's own unit.
	zooKeeperName = regexp.MustCompile(`^((apache|confluent|hadoop|kafka|pulsar)[-_])?(zookeeper(-server|d)?|zk)\.service$`)

	unitAssignment = regexp.MustCompile(`"(\w+)=([^"]*)"|(\w+)=("[^"]*"|\S*)`)
	fileAssignment = regexp.MustCompile(`(?m)^[ \t]*(?:export[ \t]+)?(\w+)=(.*)$`)
	// shellStatement matches an assignment, or the inclusion of a file.
	shellStatement = regexp.MustCompile(`(?m)(?:^|[\s;'])(?:([A-Za-z_]\w*)=("[^"]*"|'[^']*'|[^\s;]*)|(?:\.|source)[ \t]+([^\s;]+))`)
	execLine       = regexp.MustCompile(`(?m)^[ \t]*exec[ \t].*$`)
	commentLine    = regexp.MustCompile(`(?m)^[ \t]*#.*$`)
	jvmProperty    = regexp.MustCompile(`-D[\w.-]+=[^\s"';]*`)
)

// command is what a unit runs, as far as its text says.
type command struct {
	text      string // with the variables expanded
	words     []string
	variables map[string]string
}

func (u unit) command() command {
	c := command{variables: map[string]string{}}
	for _, m := range unitAssignment.FindAllStringSubmatch(u["Environment"], -1) {
		c.variables[m[1]+m[3]] = unquote(m[2] + m[4])
	}
	for path := range strings.FieldsSeq(u["EnvironmentFiles"]) {
		for _, m := range fileAssignment.FindAllStringSubmatch(readScript(path), -1) {
			c.variables[m[1]] = c.expand(unquote(m[2]))
		}
	}
	start := strings.ReplaceAll(u["ExecStart"], "$$", "$")
	c.evaluate(start, true)
	if c.set(start); c.launcher() != "" {
		return c
	}
	direct := c
	for _, word := range direct.words {
		if readPrefix(word, 2) != "#!" {
			continue
		}
		script := commentLine.ReplaceAllString(strings.ReplaceAll(readScript(word), "\\\n", " "), "")
		c.evaluate(script, true)
		for _, line := range execLine.FindAllString(script, -1) {
			if c.set(direct.text + " " + line); c.launcher() != "" && !slices.Contains(c.words, "status") && !slices.Contains(c.words, "stop") {
				return c
			}
		}
		if zooKeeperName.MatchString(u.name()) {
			c.set(direct.text + " " + script)
			return c
		}
		break
	}
	return direct
}

func (c *command) set(text string) {
	c.text = c.expand(text)
	c.words = strings.FieldsFunc(c.text, func(r rune) bool { return strings.ContainsRune(" \t\r\n;='\"", r) })
}

// evaluate notes the variables that a script sets.
func (c *command) evaluate(script string, followsInclusions bool) {
	for _, m := range shellStatement.FindAllStringSubmatch(script, -1) {
		if m[1] != "" {
			c.variables[m[1]] = c.expand(unquote(m[2]))
		} else if followsInclusions {
			c.evaluate(commentLine.ReplaceAllString(readScript(c.expand(unquote(m[3]))), ""), false)
		}
	}
}

func (c *command) expand(text string) string {
	expanded := os.Expand(text, func(name string) string {
		name, fallback, _ := strings.Cut(name, ":-")
		if value := c.variables[name]; value != "" {
			return value
		}
		return fallback
	})
	return expanded[:min(len(expanded), maxScriptBytes)]
}

func unquote(value string) string { return strings.Trim(value, " \t\r\"'") }

func readScript(path string) string { return readPrefix(path, maxScriptBytes) }

// readPrefix returns the beginning of a plain file, or "".
func readPrefix(path string, size int64) string {
	if info, err := os.Stat(path); !filepath.IsAbs(path) || err != nil || !info.Mode().IsRegular() {
		return ""
	}
	content, _ := properties.ReadFilePrefix(path, size) // the file may be optional, or only root's
	return string(content)
}

func isTroupe(word string) bool {
	target, _ := filepath.EvalSymlinks(word) // "" unless it is a path
	return filepath.Base(word) == "troupe" || filepath.Base(target) == "troupe"
}

// launcher returns the word that starts ZooKeeper, or "".
func (c *command) launcher() string {
	for i, word := range c.words {
		isPulsar := filepath.Base(word) == "pulsar" || filepath.Base(word) == "pulsar-daemon"
		if isPulsar && slices.Contains(c.words[i+1:min(i+3, len(c.words))], "zookeeper") {
			return word
		}
		if launcher.MatchString(word) && !isTroupe(word) { // Troupe has a zkServer.sh too
			return word
		}
	}
	return ""
}

// pulsarHome returns the installation of Pulsar whose ZooKeeper the unit starts, or "".
func (u unit) pulsarHome(c command) string {
	script := c.launcher()
	if !strings.HasPrefix(filepath.Base(script), "pulsar") {
		return ""
	}
	script = u.resolve(script)
	if target, err := filepath.EvalSymlinks(script); err == nil {
		script = target
	}
	return filepath.Dir(filepath.Dir(script))
}

func (u unit) resolve(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join("/", strings.TrimLeft(u["WorkingDirectory"], "-!"), path)
}

// workingDir returns the directory in which the unit's ZooKeeper runs, or "".
func (u unit) workingDir() string {
	if home := u.pulsarHome(u.command()); home != "" { // its script changes to there
		return home
	}
	return strings.TrimLeft(u["WorkingDirectory"], "-!")
}

// startsZooKeeper reports whether the unit's command starts ZooKeeper.
func (u unit) startsZooKeeper() bool {
	c := u.command()
	return c.launcher() != ""
}

// zooKeeperConfig returns the zoo.cfg with which the unit would start ZooKeeper, or "".
func (u unit) zooKeeperConfig() string {
	c := u.command()
	script := c.launcher()
	if home := u.pulsarHome(c); home != "" {
		if path := c.variables["PULSAR_ZK_CONF"]; filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(home, "conf/zookeeper.conf")
	}
	if script == "" && (!zooKeeperName.MatchString(u.name()) || slices.ContainsFunc(c.words, isTroupe)) {
		return ""
	}
	file, dir := "zoo.cfg", c.variables["ZOOCFGDIR"]
	if name := c.variables["ZOOCFG"]; name != "" {
		file = name
	}
	for i, word := range c.words {
		switch {
		case strings.HasSuffix(word, ".cfg"), filepath.Base(word) == "zookeeper.conf", strings.HasSuffix(word, ".properties") && !strings.Contains(word, "log4j"):
			file = word
		case i > 0 && c.words[i-1] == "--config":
			dir = word
		}
	}
	beside := filepath.Join(filepath.Dir(script), "../conf", file)
	switch {
	case strings.Contains(file, "/"):
		return u.resolve(file)
	case dir != "":
		return filepath.Join(dir, file)
	case filepath.IsAbs(beside) && exists(beside):
		return beside
	case strings.HasPrefix(script, "/etc/"), strings.HasPrefix(script, "/usr/bin/"), strings.HasPrefix(script, "/usr/share/"):
		return filepath.Join(filepath.Dir(packagedConfig), file)
	}
	return ""
}

// service returns what the unit adds to the settings in ZooKeeper's files.
func (u unit) service() inplace.Service {
	c := u.command()
	text := c.text
	if home := u.pulsarHome(c); home != "" {
		scripts := readScript(filepath.Join(home, "bin/pulsar")) + "\n" + readScript(filepath.Join(home, "conf/pulsar_env.sh"))
		text = commentLine.ReplaceAllString(scripts, "") + " " + c.variables["PULSAR_EXTRA_OPTS"]
	}
	flags := slices.DeleteFunc(jvmProperty.FindAllString(text, -1), func(flag string) bool { return strings.Contains(flag, "$") })
	return inplace.Service{Unit: strings.TrimSuffix(u.name(), ".service"), WorkingDir: u.workingDir(), Environment: c.variables, Flags: flags}
}
