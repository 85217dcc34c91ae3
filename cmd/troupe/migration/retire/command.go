package retire

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/shell"
	"mvdan.cc/sh/v3/syntax"

	"troupe/cmd/troupe/migration/inplace"
	"troupe/wire/properties"
)

// A stopped ZooKeeper is recognized by its unit's command. That may be a shell, or a wrapper script, which is read but never
// run. A unit that is wrongly taken for ZooKeeper's would be masked, so a script counts only if it ends in ZooKeeper, by exec,
// or if the unit is named after ZooKeeper: a backup job also mentions zkServer.sh and the zoo.cfg.

const (
	packagedConfig = inplace.OldPackageConfig
	maxScriptBytes = 64 << 10
	maxNesting     = 2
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
	assignments, _ := shell.Fields(u["Environment"], func(string) string { return "" }) // none if systemd's quoting is not a shell's
	for _, assignment := range assignments {
		name, value, _ := strings.Cut(assignment, "=")
		c.variables[name] = value
	}
	for path := range strings.FieldsSeq(u["EnvironmentFiles"]) {
		c.evaluate(readScript(path), 0)
	}
	start := strings.ReplaceAll(u["ExecStart"], "$$", "$")
	if _, shown, isShown := strings.Cut(start, "argv[]="); isShown { // 'systemctl show' prints the arguments without quotes
		start, _, _ = strings.Cut(shown, " ; ignore_errors=")
	}
	if c.words = slices.Concat(c.evaluate(start, maxNesting)...); c.launcher() != "" {
		return c
	}
	i := slices.IndexFunc(c.words, func(word string) bool { return readPrefix(word, 2) == "#!" })
	if i < 0 {
		return c
	}
	calls := c.evaluate(readScript(c.words[i]), 1)
	for _, call := range calls {
		last := command{words: slices.Concat(c.words, call), variables: c.variables}
		if call[0] == "exec" && last.launcher() != "" && !slices.Contains(last.words, "status") && !slices.Contains(last.words, "stop") {
			return last
		}
	}
	if zooKeeperName.MatchString(u.name()) {
		c.words = append(c.words, slices.Concat(calls...)...)
	}
	return c
}

// evaluate notes the variables that a script sets, and returns the words of its commands, up to any syntax error. It follows
// "source" and "sh -c" to a depth.
func (c *command) evaluate(script string, depth int) (calls [][]string) {
	config := &expand.Config{
		Env:       expand.FuncEnviron(func(name string) string { return c.variables[name] }),
		CmdSubst:  func(io.Writer, *syntax.CmdSubst) error { return nil },
		ProcSubst: func(*syntax.ProcSubst) (string, error) { return "", nil },
	}
	textOf := func(word *syntax.Word) string {
		text, _ := expand.Literal(config, word) // "" if only a shell could compute it
		return text[:min(len(text), maxScriptBytes)]
	}
	visit := func(node syntax.Node) bool {
		switch n := node.(type) {
		case *syntax.Assign:
			if n.Name != nil && n.Value != nil {
				c.variables[n.Name.Value] = textOf(n.Value)
			}
		case *syntax.CallExpr:
			var words []string
			for i, word := range n.Args {
				text := textOf(word)
				switch previous := n.Args[max(i-1, 0)].Lit(); {
				case depth > 0 && i > 0 && (previous == "." || previous == "source"):
					c.evaluate(readScript(text), 0)
				case depth > 0 && strings.HasPrefix(previous, "-") && strings.HasSuffix(previous, "c"):
					words = append(words, slices.Concat(c.evaluate(text, depth-1)...)...)
				default:
					words = append(words, strings.FieldsFunc(text, func(r rune) bool { return r == '=' || unicode.IsSpace(r) })...)
					if name, value, found := strings.Cut(text, "="); found && syntax.ValidName(name) { // an argument of env
						c.variables[name] = value
					}
				}
			}
			if len(words) > 0 {
				calls = append(calls, words)
			}
		}
		return true
	}
	for statement, err := range syntax.NewParser().StmtsSeq(strings.NewReader(script)) {
		if err != nil {
			break
		}
		syntax.Walk(statement, visit)
	}
	return calls
}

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
