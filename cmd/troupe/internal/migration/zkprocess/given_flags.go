package zkprocess

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/wire/properties"
)

// A running JVM has accepted its flags. Those that an operator gives for it may be anything: a shell script, a unit file or
// a process's command line. Any word that is passed over could be the one that requires authentication.

const maxFlagsBytes = 1 << 20

const vmOptionsFile = "-XX:VMOptionsFile="

var (
	propertyFlag = regexp.MustCompile(`^-D[\w.@*/+-]+(=|$)`)
	otherFlag    = regexp.MustCompile(`^(-X\w|-(agentlib|agentpath|javaagent):|--[a-z][a-z-]+(=|$)|` +
		`-(server|client|d64|showversion|noverify|esa|dsa|(enable|disable)systemassertions)$|-(ea|da|verbose|(enable|disable)assertions)(:|$))`)
	// swallowedFlag matches a flag inside a word, as after quotation marks around several flags, or with a comma between them.
	swallowedFlag = regexp.MustCompile(`(?s).-D(zookeeper|java\.security|jute)\.|\s-D`)
	laterWord     = regexp.MustCompile(`\s[-@]\S`)
	variable      = regexp.MustCompile(`^-D[^=]*=(\$\w+$|.*\$[{(])`)
)

// flagsWithArgument take the next word.
var flagsWithArgument = []string{"-cp", "-classpath", "--class-path", "-p", "--module-path", "--upgrade-module-path", "--add-modules",
	"--add-opens", "--add-exports", "--add-reads", "--patch-module", "--limit-modules", "--enable-native-access"}

// ParseFlags returns the flags in an operator's text, and in the files that it names as Java does, by @FILE. It refuses
// any word that is no JVM flag.
func ParseFlags(text string) (flags []string, err error) {
	if path, isFile := strings.CutPrefix(text, "@"); isFile && !laterWord.MatchString(path) { // the path may have spaces
		flags, err = readGiven(path, []string{vmOptionsFile})
	} else {
		flags, err = parseGiven("--jvm-flags", []byte(text), []string{"@", vmOptionsFile})
	}
	if err == nil && len(flags) == 0 {
		err = errors.New("--jvm-flags has no flag: if ZooKeeper had none, write '--jvm-flags none'")
	}
	return flags, err
}

// parseGiven parses a text, whose name is source. The words with one of filePrefixes name files, which may have only the later prefixes.
func parseGiven(source string, data []byte, filePrefixes []string) (flags []string, err error) {
	decoded, err := properties.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	number := 0
	isArgument := false
	for line := range strings.Lines(decoded.NormalizeSpaces().Content) {
		number++
		for i, written := range optionOrComment.FindAllString(line, -1) {
			if written[0] == '#' {
				break
			}
			word := quoted.ReplaceAllString(written, "$1$2")
			file := slices.IndexFunc(filePrefixes, func(prefix string) bool { return strings.HasPrefix(word, prefix) })
			if file >= 0 && !isArgument {
				more, err := readGiven(strings.TrimPrefix(word, filePrefixes[file]), filePrefixes[file+1:])
				if err != nil {
					return nil, err
				}
				flags = append(flags, more...)
				continue
			}
			if problem := problemOfWord(written, word, isArgument); problem != "" {
				return nil, fmt.Errorf("%s, line %d: word %d%s %s", source, number, i+1, keyOfWord(word), problem)
			}
			flags = append(flags, word)
			isArgument = slices.Contains(flagsWithArgument, word)
		}
	}
	return flags, nil
}

func readGiven(path string, filePrefixes []string) ([]string, error) {
	data, err := properties.ReadFilePrefix(path, maxFlagsBytes+1)
	switch {
	case err != nil:
		return nil, err
	case len(data) > maxFlagsBytes:
		return nil, fmt.Errorf("%s is too long for a file of JVM flags", path)
	}
	return parseGiven(path, data, filePrefixes)
}

// problemOfWord returns why a word is not understood, or "". written still has its quotation marks.
func problemOfWord(written, word string, isArgument bool) string {
	const notAFlag = "is no JVM flag. Give only the flags, without java, a variable's name or other shell syntax: " +
		"each must begin with a hyphen, as in -Dzookeeper.skipACL=no"
	isProperty := propertyFlag.MatchString(word)
	isFlag := isProperty || otherFlag.MatchString(word) || slices.Contains(flagsWithArgument, word)
	switch {
	case !properties.IsText(word):
		return "is not valid UTF-8: save the file as UTF-8"
	case isArgument && strings.HasPrefix(word, "-"):
		return "follows a flag that needs a value"
	case !isArgument && !isFlag, strings.HasPrefix(word, vmOptionsFile):
		return notAFlag
	case strings.ContainsAny(quoted.ReplaceAllString(written, ""), `"'`):
		return "has a quotation mark that is not closed in its line"
	case swallowedFlag.MatchString(word):
		return "has several flags: separate them by spaces, outside of quotation marks"
	case strings.Contains(word, `\`) && !strings.Contains(written, `'`):
		return "has a backslash, and escapes are not supported: put a backslash that is meant in single quotes"
	case variable.MatchString(word) && !strings.Contains(written, `'`):
		return "has a shell variable: write its value. Put a $ that is meant in single quotes"
	case isProperty && config.MeantKey(word) != "":
		return "has no effect on ZooKeeper; did you mean -D" + config.MeantKey(word) + "? That key restricts access, so correct or remove the flag"
	}
	return ""
}

// keyOfWord returns the beginning of a word for a message. The rest, or a word without an equals sign, may be a password.
func keyOfWord(word string) string {
	key, _, hasValue := strings.Cut(word, "=")
	if !hasValue {
		return ""
	}
	return " (" + properties.TruncateAndEscape(key) + "=...)"
}
