package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// DefaultFlagsVariable holds flags for both the server and the clients, which those of ZooKeeper's variables override. The
// image names its JAAS file there, since a user's java.env may overwrite any of those variables.
const DefaultFlagsVariable = "TROUPE_DEFAULT_JVMFLAGS"

// flagVariables are the environment variables that Apache ZooKeeper's scripts pass to the JVM as flags, in this order.
var flagVariables = []string{"SERVER_JVMFLAGS", "JVMFLAGS"}

// sharedVariables hold JVM flags for other Java programs, too, including those with which Kafka's scripts start
// ZooKeeper. Their flags precede those of flagVariables.
var sharedVariables = []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS",
	"KAFKA_JMX_OPTS", "KAFKA_LOG4J_OPTS", "KAFKA_OPTS", "EXTRA_ARGS"}

// javaOptionsVariable is an environment variable that every JVM reads. Its flags come last, so they override all others.
const javaOptionsVariable = "_JAVA_OPTIONS"

// jvmFlagScripts are the shell scripts beside the zoo.cfg that set JVM flags, in the order in which they are read.
var jvmFlagScripts = []string{"zookeeper-env.sh", "java.env"}

// The additional file and environment variable from which Debian's ZooKeeper service takes JVM flags.
const (
	debianFile     = "environment"
	debianVariable = "JAVA_OPTS"
)

// noAutocreate is the environment variable that makes zkServer.sh start Java with datadir.autocreate=false.
const noAutocreate = "ZOO_DATADIR_AUTOCREATE_DISABLE"

// readFlags reads the system properties that Apache ZooKeeper's scripts would set. They act like lines of the zoo.cfg,
// whose own lines take precedence.
func (p *parser) readFlags(dir string) {
	failed := func(path string, err error) {
		p.problems = append(p.problems, Problem{File: path, Key: "JVMFLAGS", Reason: err.Error()})
	}
	debian := newScript(dir)
	delete(debian.vars, debianVariable) // use only the value from Debian's file: in the environment, this variable is meant for all Java programs
	debian.readFiles(dir, []string{debianFile}, failed)
	s := newScript(dir)
	s.readFiles(dir, jvmFlagScripts, failed)
	p.applyFlags(append(debian.splitFlags(debianVariable), s.zooKeeperFlags()...))
	for _, f := range append(debian.skipped, s.skipped...) {
		p.reportSkipped(f)
	}
}

// EnvFromStartScripts returns a lookup function for environment variables as Apache ZooKeeper's scripts would see them,
// after sourcing the files beside the zoo.cfg in dir. A value that only a shell could compute is "".
func EnvFromStartScripts(dir string) (value func(name string) string) {
	s := newScript(dir)
	s.readFiles(dir, jvmFlagScripts, func(string, error) {}) // errors are reported when the zoo.cfg is read
	return func(name string) string {
		if v := s.vars[name]; !strings.Contains(v, unknownPart) {
			return v
		}
		return ""
	}
}

// readFiles evaluates the named shell scripts in dir, skipping missing ones. It passes read errors to the callback.
func (s *shellEvaluator) readFiles(dir string, names []string, failed func(path string, err error)) {
	for _, name := range names {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				failed(path, err)
			}
			continue
		}
		t, err := readFile(path)
		if err != nil {
			failed(path, err)
			continue
		}
		s.read(t.Content, path)
	}
}

// allFlags returns all JVM flags, in the order in which they would appear on Java's command line.
func (s *shellEvaluator) allFlags() []jvmFlag {
	flags := s.splitFlags(DefaultFlagsVariable)
	if s.vars[noAutocreate] != "" {
		flags = append(flags, jvmFlag{position: s.positions[noAutocreate], word: "-Dzookeeper.datadir.autocreate=false"})
	}
	for _, name := range slices.Concat(sharedVariables, flagVariables, []string{javaOptionsVariable}) {
		for _, f := range s.splitFlags(name) {
			if !slices.Contains(flagVariables, name) {
				f.sharedVariable = name
			}
			flags = append(flags, f)
		}
	}
	return flags
}

// zooKeeperFlags returns the JVM flags, except those that are evidently meant for other Java programs.
func (s *shellEvaluator) zooKeeperFlags() []jvmFlag {
	return slices.DeleteFunc(s.allFlags(), jvmFlag.isForOtherPrograms)
}

// isForOtherPrograms reports whether a flag comes from a variable shared with other programs, and concerns neither ZooKeeper nor
// authentication.
func (f jvmFlag) isForOtherPrograms() bool {
	key, _, _ := strings.Cut(f.word, "=")
	name, sets := strings.CutPrefix(key, "-D")
	ours := strings.HasPrefix(name, "zookeeper.") || strings.HasPrefix(name, "java.security.") || slices.Contains(bareProperties, name)
	return f.sharedVariable != "" && !(sets && ours)
}

// applyFlags applies the flags that set system properties. As in Java, the last one for a property wins.
func (p *parser) applyFlags(flags []jvmFlag) {
	warnings, problems := len(p.warnings), len(p.problems)
	for _, f := range slices.Backward(flags) {
		e := f.entry()
		if strings.HasPrefix(f.word, "-javaagent:") {
			p.warn(e, "ignored: there is no JVM to monitor; use mntr or the Prometheus metrics")
		}
		if !strings.HasPrefix(f.word, "-D") {
			if !strings.HasPrefix(f.word, "-") && strings.Contains(f.word, "zookeeper.") {
				p.refuse(e, "not a valid Java flag; want -Dzookeeper.NAME=VALUE")
			}
			continue
		}
		winner, set := p.entries[e.name]
		known, isKnown := p.keys.find(e.name)
		switch {
		case strings.Contains(f.word, unknownPart):
			p.reportSkipped(f)
		case set && winner.value == e.value:
		case set:
			p.warn(e, "ignored: "+position{winner.file, winner.line}.String()+" sets it, too")
			p.refuseIfOverriding(winner, e)
		case e.isServerProperty(isKnown) && e.isMisplacedLift():
			p.warnOfMisplacedLift(e)
		case e.isServerProperty(isKnown):
			if f.sharedVariable != "" {
				p.warn(e, "this flag from the environment is applied, for compatibility with Kafka's ZooKeeper start scripts; unset "+
					f.sharedVariable+" if the flag is not meant for this server")
			}
			p.applyEntry(e, p.ruleFor(e.name))
		case isKnown && !strings.HasSuffix(known.Name, "*"):
			p.warn(e, "ignored: as in Apache ZooKeeper, this flag must be written as -D"+systemProperty(e.name))
			p.refuseNearMiss(e)
		default:
			p.warn(e, "ignored: this flag is meant for a JVM, and Troupe does not run on one")
			p.refuseNearMiss(e)
		}
	}
	slices.Reverse(p.warnings[warnings:])
	slices.Reverse(p.problems[problems:])
}

// entry converts a -D flag into a configuration entry, so that it is parsed like a line of the zoo.cfg.
func (f jvmFlag) entry() entry {
	key, value, _ := strings.Cut(f.word, "=")
	return entry{key: key, value: trim(value), file: f.file, line: f.line, name: keyName(key), isJVMFlag: true}
}

// isServerProperty reports whether a flag has the spelling in which Apache ZooKeeper reads it.
func (e entry) isServerProperty(isKnownKey bool) bool {
	return strings.HasPrefix(e.key, "-Dzookeeper.") || e.key == "-D"+systemProperty(e.name) || isKnownKey && strings.HasPrefix(e.key, "-Djava.security.")
}

// reportSkipped reports a flag that only a shell could evaluate. If the flag may restrict access, the server does not
// start.
func (p *parser) reportSkipped(f jvmFlag) {
	f.word = strings.ReplaceAll(f.word, unknownPart, "$(...)")
	e := f.entry()
	e.value = ""
	if line, set := p.entries[e.name]; set && !line.isJVMFlag {
		return
	}
	switch k, known := p.keys.find(e.name); {
	case f.word == restOfFile:
		p.warn(e, "the file is not a valid shell script")
	case known && k.KeySupport == Refused || slices.Contains(accessControlKeys, e.name):
		p.refuse(e, "the server cannot start, because this flag may restrict access and Troupe cannot evaluate its shell syntax; "+
			"set the value directly in zoo.cfg")
	default:
		p.warn(e, "ignored: Troupe cannot evaluate this shell syntax; put the resulting setting directly in zoo.cfg")
	}
}
