// Package jaas reads the files by which Java programs log in (JAAS):
//
//	Server {
//	    org.apache.zookeeper.server.auth.DigestLoginModule required
//	    user_super="secret"
//	    user_bob="another secret";
//	};
//
// Some errors that Java refuses are accepted, since they can only mean one thing: a missing semicolon,
// single quotes, names and paths without quotes, a # before a comment. A file is often shared with other programs, such
// as Kafka, so an error in one section does not affect the others.
package jaas

import (
	"fmt"
	"slices"
	"strings"
)

// Section is a named JAAS entry, such as Server or Client: a list of login modules.
type Section []Module

// Module is a JAAS login module with its options.
type Module struct {
	Class   string // the module's class name, without its Java package
	Options map[string]string
	Line    int // line number at which the module begins
	// DuplicateOptions names the options that occur more than once in the module. As in Java, the last value wins.
	DuplicateOptions []string
}

// IsDigest reports whether ZooKeeper authenticates the module's users by DIGEST-MD5. It reads their passwords from the
// options itself, so Kafka's modules work like its own, although Kafka uses them for PLAIN and SCRAM.
func (m Module) IsDigest() bool {
	return m.Class == "DigestLoginModule" || m.Class == "PlainLoginModule" || m.Class == "ScramLoginModule"
}

// IsKerberos reports whether the module configures Kerberos.
func (m Module) IsKerberos() bool { return m.Class == "Krb5LoginModule" }

// Error says why a file is refused. It contains no values, which may be secret.
type Error struct {
	Line   int
	Reason string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Reason) }

// Parse parses the text of a JAAS file, and returns the section with the given name; found is false if there is none.
// Errors in other sections are ignored. The callback resolves ${NAME} references to Java system properties.
func Parse(file, name string, property func(name string) (string, bool)) (section Section, found bool, err error) {
	defer func() {
		if p := recover(); p != nil {
			refused, ok := p.(*Error)
			if !ok {
				panic(p)
			}
			section, found, err = nil, false, refused
		}
	}()
	p := &parser{rest: lineEnds.Replace(file), line: 1, previousLine: 1, property: property}
	p.next()
	for p.kind != tokenEOF {
		switch isWanted := p.isText() && p.text == name; {
		case isWanted && found:
			p.fail("the section %q is defined twice", name)
		case isWanted:
			section, found = p.parseSection(), true
		default:
			p.skipSection()
		}
	}
	if !found && p.strayError != nil { // the stray text may have been meant as the section
		return nil, false, p.strayError
	}
	return section, found, nil
}

// lineEnds normalizes line endings to LF.
var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

type parser struct {
	scanner
	property func(string) (string, bool)
}

// parseSection reads the section whose name is the current token.
func (p *parser) parseSection() (section Section) {
	p.place = inWantedSection
	p.next()
	p.expect('{', "after the name of a section")
	for p.kind != '}' {
		section = append(section, p.parseModule())
	}
	p.leaveSection()
	if p.isText() {
		after := p.peek()
		isFirstModule := len(section) == 0 && after.isText() && slices.Contains(controlFlags, strings.ToLower(after.text))
		if isFirstModule || after.kind == '=' { // ignoring these would silently drop users
			p.fail("this option or login module stands after the } that ends its section")
		}
	}
	return section
}

// leaveSection consumes a section's closing brace.
func (p *parser) leaveSection() {
	p.place = betweenSections
	p.firstQuoted = ""
	p.accept('}')
	p.accept(';')
}

// skipSection skips a section, or stray text, whatever it contains. If its closing brace is missing, it ends where the
// next section begins.
func (p *parser) skipSection() {
	switch after := p.peek(); {
	case !p.isText():
		p.badToken("want the name of a section, not %s", p.describeToken())
	case after.kind != '{':
		p.badToken("want { after the name of a section, not %s", after.describeToken())
	}
	p.place = inOtherSection
	for depth := 0; p.kind != tokenEOF; {
		switch p.kind {
		case '{':
			depth++
		case '}':
			depth--
			if depth <= 0 {
				p.leaveSection()
				return
			}
		}
		continuesPhrase := p.kind == tokenWord || p.kind == '=' // as in Kafka Server {, or password=Server{
		p.next()
		if continuesPhrase && p.line == p.previousLine {
			continue
		}
		if p.isText() && p.peek().kind == '{' {
			break
		}
	}
	p.place = betweenSections
}

// peek returns the scanner as it would be at the next token.
func (p *parser) peek() *scanner {
	ahead := p.scanner
	ahead.next()
	return &ahead
}

// expect consumes a required punctuation character.
func (p *parser) expect(sign rune, where string) {
	if !p.accept(sign) {
		p.failBefore("want %c %s, not %s", sign, where, p.describeToken())
	}
}

func (p *parser) accept(sign rune) bool {
	if p.kind != sign {
		return false
	}
	p.next()
	return true
}

// parseWord reads a name or a value.
func (p *parser) parseWord(what string) string {
	if !p.isText() {
		p.fail("want %s, not %s", what, p.describeToken())
	}
	w := p.text
	p.next()
	return w
}

// value reads a token that must follow the previous one. If it is missing, the error names the previous token's line.
func (p *parser) value(what string) string {
	if !p.isText() {
		p.failBefore("want %s, not %s", what, p.describeToken())
	}
	return p.parseWord(what)
}

var controlFlags = []string{"required", "requisite", "sufficient", "optional"}

func (p *parser) parseModule() Module {
	m := Module{Line: p.line, Options: map[string]string{}}
	m.Class = p.parseWord("the class of a login module")
	m.Class = m.Class[strings.LastIndexByte(m.Class, '.')+1:]
	if control := p.value("required after the class"); !slices.Contains(controlFlags, strings.ToLower(control)) {
		p.failBefore("want required, requisite, sufficient or optional after the class")
	}
	for !p.accept(';') {
		if p.kind == '}' {
			return m
		}
		if p.kind == ',' {
			p.fail("JAAS options are separated by spaces, not commas")
		}
		name := p.parseWord("the name of an option, or ;")
		if strings.Contains(name, "${") {
			p.failBefore("the name of an option contains ${...}, which is replaced only in values; is the file a template?")
		}
		p.expect('=', "after the name of an option")
		if _, twice := m.Options[name]; twice {
			m.DuplicateOptions = append(m.DuplicateOptions, name)
		}
		m.Options[name] = p.expand(p.value("a value"))
	}
	return m
}

// expand replaces references to system properties in a value.
func (p *parser) expand(value string) string {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(value, "${")
		name, rest, closed := strings.Cut(after, "}")
		if !found || !closed {
			return b.String() + value
		}
		v, set := p.property(name)
		switch {
		case name == "/":
			v = "/"
		case strings.HasPrefix(name, "{"): // Java leaves ${{...}} as it is
			v = "${" + name + "}"
		case !set:
			p.failBefore("a value refers with ${...} to a system property that is not set; the name is not shown, because it may be part of a password")
		}
		b.WriteString(before + v)
		value = rest
	}
}
