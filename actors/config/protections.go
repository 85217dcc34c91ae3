package config

import (
	"fmt"
	"slices"
	"strings"
)

// Troupe reads a key with or without "zookeeper.", as a line or as a flag, and takes yes for true. Apache ZooKeeper reads each
// key in one way, and ignores the others, so a file that has protected a ZooKeeper for years may have skipACL=true. Such a
// setting keeps the protection here too.

// protection describes the values of a key that lift a protection.
type protection struct {
	// isLiftedBy reports whether a value asks for that, in any spelling.
	isLiftedBy func(value string) bool
	// If ZooKeeper lifts the protection only for one word, this is that word, and a value that keeps the protection.
	word, keeping string
	ignoresCase   bool // of that word
}

func isYes(value string) bool { return isOneOf(value, "true", "yes") }

func isNo(value string) bool { return isOneOf(value, "false", "no") }

func isOneOf(value string, words ...string) bool {
	return slices.Contains(words, strings.ToLower(value))
}

var (
	liftedByAnyValue  = protection{isLiftedBy: func(value string) bool { return value != "" }}
	liftedByFalse     = protection{isLiftedBy: isNo}
	liftedByTrue      = protection{isLiftedBy: isYes, word: "true", keeping: "false", ignoresCase: true}
	liftedByExactTrue = protection{isLiftedBy: isYes, word: "true", keeping: "false"}
)

// protections has the keys that ZooKeeper knows, and that let a client do more, or a write be lost.
var protections = map[string]protection{
	"skipACL":                {isLiftedBy: isYes, word: "yes", keeping: "no"},
	"forceSync":              {isLiftedBy: isNo, word: "no", keeping: "yes"},
	"allowSaslFailedClients": liftedByTrue,
	fourLetterWordsKey:       {isLiftedBy: enablesPrivateWord},

	"DigestAuthenticationProvider.superDigest": liftedByAnyValue,
	"X509AuthenticationProvider.superUser":     liftedByAnyValue,
	superPassKey:                               liftedByAnyValue,
	"superUser":                                liftedByAnyValue,

	// These give several principals one name, and so each other's permissions.
	"kerberos.removeHostFromPrincipal":  liftedByExactTrue,
	"kerberos.removeRealmFromPrincipal": liftedByExactTrue,
	rulesKey:                            {isLiftedBy: func(value string) bool { return value != "DEFAULT" }},

	clientAuthKey:                               {isLiftedBy: func(value string) bool { return isOneOf(value, "none", "want") }},
	clientPrefix + "hostnameVerification":       liftedByFalse,
	clientPrefix + "allowReverseDnsLookup":      liftedByTrue,
	quorumPrefix + "hostnameVerification":       liftedByFalse,
	quorumPrefix + "clientHostnameVerification": liftedByFalse,
	exporterCerts + "need.client.auth":          liftedByFalse,
}

// enablesPrivateWord reports whether a whitelist has a four-letter word that is not answered by default.
func enablesPrivateWord(whitelist string) bool {
	return slices.ContainsFunc(strings.Split(whitelist, ","), func(word string) bool {
		isDefault, isKnown := words[trim(word)]
		return trim(word) == "*" || isKnown && !isDefault
	})
}

// protectionLiftedBy returns the protection that a setting asks to lift, if any.
func protectionLiftedBy(name, value string) (protection, bool) {
	if strings.HasPrefix(name, "superUser.") {
		name = "superUser"
	}
	pr, found := protections[name]
	return pr, found && pr.isLiftedBy(value)
}

// isWord reports whether ZooKeeper understands a value that asks to lift the protection.
func (pr protection) isWord(value string) bool {
	return pr.word == "" || value == pr.word || pr.ignoresCase && strings.EqualFold(value, pr.word)
}

// isReadByApache reports whether ZooKeeper reads the entry's key as it is written, in the place where it is written.
func (e entry) isReadByApache() bool {
	if e.isJVMFlag {
		return !isFileOnly(e.name) && (e.key == "-D"+e.name) == isUnprefixed(e.name)
	}
	return e.key == e.name && !isUnprefixed(e.name)
}

// isMisplacedLift reports whether an entry would lift a protection, although ZooKeeper does not read its key. It must count as
// if it were not there.
func (e entry) isMisplacedLift() bool {
	_, lifts := protectionLiftedBy(e.name, e.value)
	return lifts && !e.isReadByApache()
}

func (p *parser) warnOfMisplacedLift(e entry) {
	p.warn(e, "ignored, as in Apache ZooKeeper: only a line with the key "+e.name+" lifts this protection")
}

// withApacheValue returns the entry with the value that keeps a protection, and warns, if its own is only a synonym of the
// word that lifts the protection.
func (p *parser) withApacheValue(e entry) entry {
	if pr, lifts := protectionLiftedBy(e.name, e.value); lifts && !pr.isWord(e.value) {
		p.warn(e, fmt.Sprintf("treated as %s, as in Apache ZooKeeper: only the value %s lifts this protection", pr.keeping, pr.word))
		e.value = pr.keeping
	}
	return e
}

// refuseIfOverriding refuses a line that restricts access otherwise than the setting which ZooKeeper would use in its place.
// Either may be the stricter one. The keys of Java itself are exempt: a line is how Troupe's users override those.
func (p *parser) refuseIfOverriding(winner, loser entry) {
	restricts := slices.Contains(restrictingKeys, winner.name) || winner.name == "audit.enable"
	if restricts && !isUnprefixed(winner.name) && !winner.isReadByApache() && loser.isReadByApache() && winner.value != loser.value {
		p.refuse(winner, "Apache ZooKeeper ignores this spelling, and would use the other value in "+
			position{loser.file, loser.line}.String()+". That key restricts access, so remove one of the two")
	}
}

// EffectiveValue returns what ZooKeeper makes of the value: with skipACL=true or skipACL=on, it still checks ACLs.
func (s ApacheSetting) EffectiveValue() string {
	if pr := protections[s.Name]; !pr.isWord(s.Value) {
		return pr.keeping
	}
	return s.Value
}

// MeantKey returns the key that restricts access and that a -D flag without effect on ZooKeeper resembles, as it would be
// written in a flag. Otherwise it returns "".
func MeantKey(flag string) string {
	e := jvmFlag{word: flag}.entry()
	if k, isKnown := keysByName().find(e.name); isKnown && k.Name == e.name && e.isReadByApache() {
		return ""
	}
	meant := keysByName().meantRestriction(e.name)
	switch {
	case meant == "", isFileOnly(meant):
		return ""
	case isUnprefixed(meant):
		return meant
	}
	return systemProperty(meant)
}
