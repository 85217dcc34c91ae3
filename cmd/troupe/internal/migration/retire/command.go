package retire

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/wire/properties"
)

// The dry run of a migration records ZooKeeper's unit from its process. Without that record, a stopped ZooKeeper is recognized
// by its unit's command. Scripts are not read: a unit that is wrongly taken for ZooKeeper's would be masked.

const (
	packagedConfig = inplace.OldPackageConfig
	maxFileBytes   = 64 << 10
)

var (
	// launcher matches the word of a command that starts ZooKeeper: its main class, or the script of Apache's archive, of
	// Kafka's, or of a distribution's package.
	launcher = regexp.MustCompile(`\.(QuorumPeerMain|ZooKeeperServerMain)$|^zkServer\.sh$|/(zkServer\.sh|zookeeper-server(-start(\.sh)?)?|init\.d/zookeeper)$`)
	// zooKeeperName matches the names that are given to ZooKeeper's own unit.
	zooKeeperName = regexp.MustCompile(`^((apache|confluent|hadoop|kafka|pulsar)[-_])?(zookeeper(-server|d)?|zk)\.service$`)
)

// command is what a unit runs, as far as its text says.
type command struct {
	words     []string
	variables map[string]string
}

func (u unit) command() command {
	c := command{variables: map[string]string{}}
	c.evaluate(u["Environment"])
	for path := range strings.FieldsSeq(u["EnvironmentFiles"]) {
		c.evaluate(readFile(path))
	}
	start := strings.ReplaceAll(u["ExecStart"], "$$", "$")
	if _, shown, isShown := strings.Cut(start, "argv[]="); isShown { // by 'systemctl show'
		start, _, _ = strings.Cut(shown, " ; ignore_errors=")
	}
	c.words = c.evaluate(start)
	return c
}

// evaluate notes the variables that a text sets, and returns its words, up to any syntax error.
func (c *command) evaluate(text string) (words []string) {
	config := &expand.Config{Env: expand.FuncEnviron(func(name string) string { return c.variables[name] }),
		ProcSubst: func(*syntax.ProcSubst) (string, error) { return "", errors.ErrUnsupported }}
	visit := func(node syntax.Node) bool {
		switch n := node.(type) {
		case *syntax.Assign:
			if value, err := expand.Literal(config, n.Value); err == nil && n.Name != nil && len(value) < maxFileBytes {
				c.variables[n.Name.Value] = value
			}
		case *syntax.Word:
			word, _ := expand.Literal(config, n)                                               // "" if only a shell could compute it
			if name, value, found := strings.Cut(word, "="); found && syntax.ValidName(name) { // in quotes, or for env(1)
				c.variables[name] = value
			}
			words = append(words, strings.FieldsFunc(word, func(r rune) bool { return strings.ContainsRune(" \t;=", r) })...)
		default:
			return true
		}
		return false
	}
	for statement, err := range syntax.NewParser().StmtsSeq(strings.NewReader(text)) {
		if err != nil {
			break
		}
		syntax.Walk(statement, visit)
	}
	return words
}

// readFile returns the beginning of a plain file, or "".
func readFile(path string) string {
	if info, err := os.Stat(path); !filepath.IsAbs(path) || err != nil || !info.Mode().IsRegular() {
		return ""
	}
	content, _ := properties.ReadFilePrefix(path, maxFileBytes) // the file may be optional, or only root's
	return string(content)
}

func isTroupe(word string) bool {
	target, _ := filepath.EvalSymlinks(word) // "" unless it is a path
	return filepath.Base(word) == "troupe" || filepath.Base(target) == "troupe"
}

// launcher returns the word that starts ZooKeeper, or "".
func (c *command) launcher() string {
	for _, word := range c.words {
		if launcher.MatchString(word) && !isTroupe(word) { // Troupe has a zkServer.sh too
			return word
		}
	}
	return ""
}

// workingDir returns the directory in which the unit's command runs, or "".
func (u unit) workingDir() string { return strings.TrimLeft(u["WorkingDirectory"], "-!") }

// runs reports whether a ZooKeeper's process is the unit's purpose, and not just one of its processes.
func (u unit) runs(s zkprocess.Server) bool {
	c := u.command()
	isOwn := u["MainPID"] == strconv.Itoa(s.PID) || u.name() == s.Unit()+".service" || zooKeeperName.MatchString(u.name())
	return u.holds(s.PID) && (isOwn || c.launcher() != "" || slices.Contains(c.words, "zookeeper")) // as in 'pulsar-daemon start zookeeper'
}

// zooKeeperConfig returns the zoo.cfg with which the unit would start ZooKeeper, or "".
func (u unit) zooKeeperConfig() string {
	c := u.command()
	script := c.launcher()
	readsScript := slices.Contains(c.words, ".") || slices.Contains(c.words, "source") // which may name another zoo.cfg
	if readsScript || script == "" && (!zooKeeperName.MatchString(u.name()) || slices.ContainsFunc(c.words, isTroupe)) {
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
	case filepath.IsAbs(file):
		return file
	case strings.Contains(file, "/"):
		return filepath.Join("/", u.workingDir(), file)
	case dir != "":
		return filepath.Join(dir, file)
	case filepath.IsAbs(beside) && exists(beside):
		return beside
	case strings.HasPrefix(script, "/etc/"), strings.HasPrefix(script, "/usr/bin/"), strings.HasPrefix(script, "/usr/share/"):
		return filepath.Join(filepath.Dir(packagedConfig), file)
	}
	return ""
}
