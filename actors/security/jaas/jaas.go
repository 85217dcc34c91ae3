// Package jaas reads the files by which Java programs log in (JAAS):
//
//	Server {
//	    org.apache.zookeeper.server.auth.DigestLoginModule required
//	    user_super="secret"
//	    user_bob="another secret";
//	};
//
// Some errors that Java refuses are accepted, since they can only mean one thing: a missing semicolon,
// single quotes, names and paths without quotes, a # before a comment.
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

// Error says why a file is refused. It contains no values, which may be secret.
type Error struct {
	Line   int
	Reason string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Reason) }

// Parse parses the text of a JAAS file, and returns its sections by name. The callback resolves ${NAME} references to
// Java system properties.
func Parse(file string, property func(name string) (string, bool)) (sections map[string]Section, err error) {
	defer func() {
		if p := recover(); p != nil {
			refused, ok := p.(*Error)
			if !ok {
				panic(p)
			}
			sections, err = nil, refused
		}
	}()
	p := &parser{scanner: scanner{rest: lineEnds.Replace(file), line: 1, previousLine: 1}, property: property, sections: map[string]Section{}}
	p.next()
	for p.kind != tokenEOF {
		p.parseSection()
	}
	return p.sections, nil
}

// lineEnds normalizes line endings to LF.
var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

type parser struct {
	scanner
	property func(string) (string, bool)
	sections map[string]Section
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
	if p.kind != tokenWord && p.kind != tokenQuoted {
		p.fail("want %s, not %s", what, p.describeToken())
	}
	w := p.text
	p.next()
	return w
}

// value reads a token that must follow the previous one. If it is missing, the error names the previous token's line.
func (p *parser) value(what string) string {
	if p.kind != tokenWord && p.kind != tokenQuoted {
		p.failBefore("want %s, not %s", what, p.describeToken())
	}
	return p.parseWord(what)
}

func (p *parser) parseSection() {
	name := p.parseWord("the name of a section")
	if _, twice := p.sections[name]; twice {
		p.failBefore("the section %q is defined twice", name)
	}
	p.expect('{', "after the name of a section")
	p.sections[name] = nil
	for !p.accept('}') {
		p.sections[name] = append(p.sections[name], p.parseModule())
	}
	p.accept(';')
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
		case !set:
			p.failBefore("a value refers with ${...} to a system property that is not set; the name is not shown, because it may be part of a password")
		}
		b.WriteString(before + v)
		value = rest
	}
}
