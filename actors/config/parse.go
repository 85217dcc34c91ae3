package config

import (
	"fmt"
	"io"
	"strings"

	"troupe/actors/config/keeper"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/properties"
)

// maxFileSize is the largest size of a configuration file, in bytes. Real ones have a few thousand.
const maxFileSize = 1 << 20

// Parse reads a zoo.cfg. file is its name in messages. If the content is refused, the error is of type
// Problems; there may be warnings, too. For a file that keeps its server lines in a dynamicConfigFile,
// use Load.
func Parse(r io.Reader, file string) (Config, []Warning, error) {
	t, err := readBounded(r, file)
	if err != nil {
		return Config{}, nil, err
	}
	p := newParser(file)
	p.read(t, file, p.ruleFor)
	for _, key := range []string{"dynamicConfigFile", "quorumSecretFile"} {
		if e, ok := p.entries[key]; ok && !p.rejected[key] {
			p.refuse(e, "this key refers to a file, so it can be used only in a configuration that is loaded from disk")
		}
	}
	return p.finish()
}

func readBounded(r io.Reader, file string) (properties.Text, error) {
	data, err := io.ReadAll(io.LimitReader(r, maxFileSize+1))
	if err != nil {
		return properties.Text{}, fmt.Errorf("read %s: %w", file, err)
	}
	if len(data) > maxFileSize {
		return properties.Text{}, fmt.Errorf("read %s: more than %d bytes, which is too long for a configuration", file, maxFileSize)
	}
	t, err := properties.Decode(data)
	if err != nil {
		return properties.Text{}, fmt.Errorf("read %s: %w", file, err)
	}
	return t.NormalizeSpaces(), nil
}

// parser holds the state of parsing one zoo.cfg, together with its myid file and dynamic configuration file.
type parser struct {
	file         string
	cfg          Config
	keys         keyIndex         // the known keys; their rules store values in cfg and tls
	entries      map[string]entry // the effective line of each key, by its canonical name
	unknownKeys  []string         // the keys that have no rule, as the user wrote them
	members      map[wire.ServerID]entry
	onDisk       bool   // files and the environment may be read
	myID         string // path of the file myid; "" if it was not needed
	secrets      []secretSource
	isKeeperFile bool           // the file is a configuration of ClickHouse Keeper
	translated   []keeper.Entry // the zoo.cfg keys that it was translated to

	peerType  membership.PeerType // value of the key peerType
	sslQuorum bool
	tls       tlsKeys

	deferredLines map[*prerequisite][]deferredLine
	rejected      map[string]bool // keys whose values were refused
	warnings      []Warning
	problems      Problems
}

func newParser(file string) *parser {
	p := &parser{
		file: file, cfg: defaults(),
		entries: map[string]entry{}, members: map[wire.ServerID]entry{}, rejected: map[string]bool{}, deferredLines: map[*prerequisite][]deferredLine{},
	}
	p.cfg.MyID = wire.Nobody // until the file myid is read
	p.tls.secure = secureDefaults()
	p.keys = newKeyIndex(keyTable(&p.cfg, &p.tls))
	return p
}

// entry is an effective line of the file, or a JVM flag.
type entry struct {
	key, value string
	file       string
	line       int
	name       string // name of the key in the tables
	isJVMFlag  bool   // the entry comes from a JVM flag

	lossy, badEscape bool // the value has a probably unintended backslash escape, or an invalid \u escape
}

// sourceNoun returns "flag" or "line", depending on where the entry comes from, for use in messages.
func (e entry) sourceNoun() string {
	if e.isJVMFlag {
		return "flag"
	}
	return "line"
}

// rule parses the value of one configuration key and stores it, or reports a problem to the parser.
type rule func(p *parser, e entry)

// read parses a properties file, and applies each line with the rule that the callback returns for its key. If a key is
// repeated, its last line wins.
func (p *parser) read(t properties.Text, file string, find func(name string) rule) {
	var lines []entry
	last := map[string]entry{}
	for _, l := range properties.Parse(t) {
		e := entry{key: l.Key, value: l.Value, file: file, line: l.Line, name: keyName(l.Key), lossy: l.HasSuspectEscape,
			badEscape: l.HasBadEscape}
		lines = append(lines, e)
		if !e.isMisplacedLift() {
			last[e.name] = e
		}
	}
	for _, e := range lines {
		switch winner := last[e.name]; {
		case e.isMisplacedLift():
			p.warnOfMisplacedLift(e)
		case winner.line != e.line:
			p.warn(e, fmt.Sprintf("ignored: line %d sets it again", winner.line))
			p.refuseIfOverriding(winner, e)
		default:
			p.applyEntry(e, find(e.name))
		}
	}
}

// applyEntry records a configuration entry and parses it with the rule r, unless it has an invalid escape or encoding.
func (p *parser) applyEntry(e entry, r rule) {
	e = p.withApacheValue(e)
	p.entries[e.name] = e
	switch {
	case e.badEscape:
		p.refuse(e, `a \u needs four hexadecimal digits after it; in a path write / or \\`)
	case !properties.IsText(e.key), !properties.IsText(e.value) && p.hasEffect(e.name):
		p.refuse(e, "the file is not valid UTF-8; save the file as UTF-8")
	default:
		r(p, e)
	}
}

// hasEffect reports whether a key is known and not ignored.
func (p *parser) hasEffect(name string) bool {
	k, ok := p.keys.find(name)
	return ok && k.KeySupport != Ignored
}

// trim removes the same characters as Java's String.trim.
func trim(s string) string { return properties.TrimSpace(s) }

// keyName strips the "-D" and "zookeeper." prefixes of a Java system property from a key.
func keyName(key string) string {
	return strings.TrimPrefix(strings.TrimPrefix(key, "-D"), "zookeeper.")
}

func (p *parser) ruleFor(name string) rule {
	if k, ok := p.keys.find(name); ok {
		return k.rule
	}
	return unknownKeyRule
}

// unknownKeyRule is the rule for unrecognized keys. It warns, and suggests a similar key if there is one.
func unknownKeyRule(p *parser, e entry) {
	p.unknownKeys = append(p.unknownKeys, e.key)
	if name := p.keys.suggest(e.name); name != "" {
		p.warn(e, "unknown key, ignored; did you mean "+name+"?")
		return
	}
	p.warn(e, "unknown key, ignored")
}

// finish runs the validation that involves several keys, and returns the Config, or the problems as an error.
func (p *parser) finish() (Config, []Warning, error) {
	p.checkWords()
	p.checkAuth()
	p.checkGrants()
	p.checkExporter()
	p.check()
	if p.isKeeperFile { // one Keeper key may map to several zoo.cfg keys, and so repeat a message
		p.useKeeperNames()
		p.problems, p.warnings = withoutRepeats(p.problems), withoutRepeats(p.warnings)
	}
	if len(p.problems) > 0 {
		return Config{}, p.warnings, p.problems
	}
	return p.cfg, p.warnings, nil
}

func (p *parser) warn(e entry, reason string) {
	p.warnings = append(p.warnings, Warning{File: e.file, Line: e.line, Key: e.key, Reason: reason})
}

// invalidValue records a configuration error whose message includes the invalid value.
func (p *parser) invalidValue(e entry, reason string) {
	if strings.ContainsAny(e.value, "\"'") {
		reason += " (quotation marks are taken literally)"
	}
	p.rejected[e.name] = true
	p.problems = append(p.problems,
		Problem{File: e.file, Line: e.line, Key: e.key, Value: properties.TruncateAndEscape(e.value), Reason: reason})
}

// refuse records a configuration error whose message omits the value, because it is irrelevant or may be secret.
func (p *parser) refuse(e entry, reason string) {
	p.rejected[e.name] = true
	p.problems = append(p.problems, Problem{File: e.file, Line: e.line, Key: e.key, Reason: reason})
}

// missingKey records a configuration error for a required key that is not set.
func (p *parser) missingKey(key, reason string) {
	p.problems = append(p.problems, Problem{File: p.file, Key: key, Reason: reason})
}
