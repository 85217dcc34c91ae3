package config

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"troupe/actors/security/tlsserver"
)

// sanTypeNames lists the subject alternative name (SAN) types that have a text form, by their X.509 tag.
var sanTypeNames = map[int]string{1: "an e-mail address", 2: "a DNS name", 4: "a directory name", 6: "a URI", 7: "an IP address", 8: "an object identifier"}

const sanKeyPrefix = "x509."

const (
	altTypeKey    = sanKeyPrefix + "clientCertIdType"
	altKindKey    = sanKeyPrefix + "clientCertIdSanMatchType"
	altMatchKey   = sanKeyPrefix + "clientCertIdSanMatchRegex"
	altExtractKey = sanKeyPrefix + "clientCertIdSanExtractRegex"
	altGroupKey   = sanKeyPrefix + "clientCertIdSanExtractMatcherGroupIndex"
)

// altNameKeys returns the keys that select which certificate name identifies a client in ACLs.
func altNameKeys(name *tlsserver.AltName) []Key {
	return []Key{
		supportedKey(altTypeKey, "SDN",
			"the part of a client's certificate that identifies the client in ACLs: "+
				"SDN (the subject's distinguished name) or SAN (a subject alternative name)", parseSANType),
		supportedKey(altKindKey, "",
			"with clientCertIdType=SAN, the type of subject alternative name to use: "+
				"1 (e-mail address), 2 (DNS name), 4 (directory name), 6 (URI), 7 (IP address) or 8 (object identifier)",
			func(p *parser, e entry) {
				v, ok := p.parseInt(e, 0, 8, "the number of a SAN type")
				if _, known := sanTypeNames[v]; ok && !known {
					p.invalidValue(e,
						"this type of subject alternative name is not supported; "+
							"want 1 (e-mail address), 2 (DNS name), 4 (directory name), 6 (URI), 7 (IP address) or 8 (object identifier)")
				}
				name.Kind = v
			}).requires(needAltName),
		supportedKey(altMatchKey, ".*",
			"with clientCertIdType=SAN, a regular expression that selects the subject alternative name to use; "+
				"exactly one name of the type clientCertIdSanMatchType must match",
			func(p *parser, e entry) { name.Match = p.javaPattern(e) }).requires(needAltName),
		supportedKey(altExtractKey, ".*",
			"with clientCertIdType=SAN, a regular expression that extracts the client's identity from the selected subject alternative name",
			func(p *parser, e entry) { name.Extract = p.javaPattern(e) }).requires(needAltName),
		supportedKey(altGroupKey, "0",
			"the number of the capture group in clientCertIdSanExtractRegex that contains the client's identity; 0 means the whole match",
			func(p *parser, e entry) { name.Group, _ = p.parseInt(e, 0, 100, "the number of a capture group") }).requires(needAltName),
	}
}

func parseSANType(p *parser, e entry) {
	switch strings.ToUpper(e.value) {
	case "SAN":
		p.tls.byAltName = true
	case "SDN", "":
	default:
		p.invalidValue(e, "want SDN (the subject's distinguished name) or SAN (a subject alternative name)")
	}
}

// checkAltName applies the keys for subject alternative names.
func (p *parser) checkAltName() {
	a := &p.tls.sanRule
	if !p.prerequisiteMet(needAltName) {
		return
	}
	if _, ok := p.entries[clientPrefix+altKindKey]; !ok {
		p.invalidValue(p.entries[clientPrefix+altTypeKey], clientPrefix+altKindKey+" is not set; it selects the type of alternative name, such as 6 for a URI")
		return
	}
	for _, x := range []**regexp.Regexp{&a.Match, &a.Extract} {
		if *x == nil {
			*x = regexp.MustCompile(".*")
		}
	}
	if e, ok := p.entries[clientPrefix+altGroupKey]; ok && a.Group > a.Extract.NumSubexp() {
		p.invalidValue(e, fmt.Sprintf("no such capture group: %s%s has %d groups", clientPrefix, altExtractKey, a.Extract.NumSubexp()))
	}
	p.tls.secure.AltName = a
}

func (p *parser) javaPattern(e entry) *regexp.Regexp {
	x, err := javaPattern(e.value)
	if err != nil {
		p.invalidValue(e, err.Error())
		return nil
	}
	return x
}

// javaIncompatibleSyntax matches parts of regular expressions that mean something else in Java than in Go. Go itself
// refuses what it does not support, such as (?=...) and back references.
var javaIncompatibleSyntax = regexp.MustCompile(`^(?:\\[0v]|\(\?[a-z]*U|&&)`)

// javaPattern compiles a regular expression written for Java. It refuses syntax that has a different meaning in Go.
func javaPattern(text string) (*regexp.Regexp, error) {
	inClass := false
	for i := 0; i < len(text); i++ {
		rest := text[i:]
		if found := javaIncompatibleSyntax.FindString(rest); found != "" && (inClass || found != "&&") {
			return nil, fmt.Errorf("the Java syntax %s is not supported in Troupe's regular expressions", found)
		}
		switch {
		case strings.HasPrefix(rest, `\Q`) && strings.Contains(rest, `\E`):
			i += strings.Index(rest, `\E`) + 1
		case rest[0] == '\\':
			i++
		case rest[0] == '[' && inClass:
			return nil, errors.New("nested character classes ([ within [ ]) are not supported in Troupe's regular expressions")
		case rest[0] == '[':
			inClass = true
			if strings.HasPrefix(rest, "[^") {
				i++
			}
			if strings.HasPrefix(text[i+1:], "]") {
				i++ // a leading ] is a literal member of the character class
			}
		case rest[0] == ']':
			inClass = false
		}
	}
	x, err := regexp.Compile(text)
	if err != nil {
		return nil, fmt.Errorf("invalid regular expression: %w (look-ahead, look-behind and back references are not supported)", err)
	}
	return x, nil
}
