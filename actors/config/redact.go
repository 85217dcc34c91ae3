package config

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"

	"troupe/actors/config/keeper"
	"troupe/wire/properties"
)

// RedactedText returns the text of a zoo.cfg with its secrets hidden. It also hides comments that mention a secret,
// since one that was commented out may still be in use elsewhere. For a Keeper configuration it returns the merged
// values, one per line.
func RedactedText(path string) (string, error) {
	t, err := readFile(path)
	if err == nil && keeper.IsConfigFile(path, t) {
		return redactedKeeperValues(path)
	}
	return properties.Redact(t, isSecret, isSecretComment), err
}

// isSecret reports whether a key's value is a secret; the path of a secret file is not. The purpose of an unknown or
// ignored key is not known, so its value is also hidden if it looks like a password or token, or if the key is a
// misspelling of a secret's key.
func isSecret(key, value string) bool {
	name := strings.ToLower(key)
	if strings.HasSuffix(name, "file") || strings.HasSuffix(name, "path") {
		return false
	}
	if k, known := keysByName().find(keyName(key)); mentionsSecret(name) || known && k.KeySupport == Supported {
		return mentionsSecret(name)
	}
	return mentions(name, "pass", "pwd", "token", "credential", "auth", "private", "apikey", "api.key", "api_key", "accesskey",
		"access.key", "digest", "signature", "jwt", "bearer") ||
		endsInKey.MatchString(key) || assignsSecret.MatchString(value) || looksSecret(value) ||
		mentionsSecret(keysByName().suggest(keyName(key)))
}

var (
	endsInKey = regexp.MustCompile(`([._-](?i:key)|Key)$`)
	// assignsSecret matches settings within a value, as in a JAAS section, in flags or in a URL.
	assignsSecret = regexp.MustCompile(`(?i)(pass|password|passwd|pwd|secret|token|key|digest)\s*=`)
)

// isSecretComment reports whether a comment line mentions a secret, or is a commented-out setting that contains one.
func isSecretComment(line string) bool {
	key, value, assigns := strings.Cut(strings.TrimLeft(line, "#! \t\f"), "=")
	key = strings.TrimSpace(key)
	return mentionsSecret(line) || assigns && !strings.Contains(key, " ") && isSecret(key, value)
}

var keysByName = sync.OnceValue(func() keyIndex { return newKeyIndex(Keys()) })

func mentionsSecret(text string) bool {
	return mentions(strings.ToLower(text), "password", "passwd", "secret", "superdigest")
}

func mentions(text string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) })
}

// minTokenLength is the length from which a mix of letters and digits counts as a token.
const minTokenLength = 16

// looksSecret reports whether a value contains something that resembles a token, a hash, or a URL with a password.
func looksSecret(value string) bool {
	if _, rest, is := strings.Cut(value, "://"); is && strings.Contains(rest, "@") {
		return true
	}
	for word := range strings.FieldsFuncSeq(value, func(r rune) bool { return strings.ContainsRune(" \t,;:\"'", r) }) {
		if len(word) < minTokenLength || word[0] == '/' || strings.Contains(word, ".") {
			continue // probably a path, an address or a Java class name
		}
		if strings.ContainsAny(word, "0123456789") && strings.ContainsFunc(word, unicode.IsLetter) {
			return true
		}
	}
	return false
}
