package inplace

import (
	"fmt"
	"slices"
	"strings"

	"troupe/wire/properties"
)

// sampleLines are those of the zoo.cfg that Troupe ships. No operator has chosen them.
var sampleLines = []string{"tickTime=2000", "initLimit=10", "syncLimit=5", "clientPort=2181", "clientPortAddress=127.0.0.1"}

// placementKeys say where clients and peers find the server, which a migration must not change by accident.
var placementKeys = []string{"clientPort", "clientPortAddress", "secureClientPort", "secureClientPortAddress", "follow"}

// keyOf returns a line's key without the prefix that Troupe allows.
func keyOf(line properties.Property) string { return strings.TrimPrefix(line.Key, "zookeeper.") }

func parseContent(content string) []properties.Property {
	return properties.Parse(properties.Text{Content: content})
}

// valuesOf returns the last value of each key.
func valuesOf(content string) map[string]string {
	values := map[string]string{}
	for _, line := range parseContent(content) {
		values[keyOf(line)] = line.Value
	}
	return values
}

// withOwnLines adds to a derived zoo.cfg what the operator had set in Troupe's before the first preparation.
func (p *plan) withOwnLines(derived string) (string, error) {
	own, err := parseLines(p.file.original)
	if err != nil || isDerived(p.file.original) {
		return derived, err
	}
	values := valuesOf(derived)
	var keys, lines []string
	for _, line := range own {
		key := keyOf(line)
		value, isSet := values[key]
		isCarried := key == "dataDir" || key == "dataLogDir" || slices.Contains(secretKeys, key) || isSet && value == line.Value
		isCopyOfOldLine := line.Value != "" && line.Value == p.old.settings.value(key)
		if isCarried || isCopyOfOldLine || slices.Contains(sampleLines, key+"="+line.Value) {
			continue
		}
		_, isMember := serverID(key)
		switch isPlacement := isMember || slices.Contains(placementKeys, key); {
		case isPlacement && p.record.Offline == nil:
			p.warnf("the line for %s in %s is replaced, because a live migration chooses the ports", key, p.file.path)
			continue
		case isPlacement && isSet:
			return "", p.errConflict(key)
		}
		if err := p.checkOverride(key, line.Value, values); err != nil {
			return "", err
		}
		keys = append(keys, key)
		lines = append(lines, properties.FormatLine(line.Key, line.Value))
	}
	derived = properties.Edit(derived, func(line properties.Property) ([]string, bool) { return nil, slices.Contains(keys, keyOf(line)) })
	return withSection(derived, "From Troupe's former zoo.cfg.", lines), nil
}

// withNewLines adds to a zoo.cfg that the operator has edited the derived settings that it lacks, as after a change of
// ZooKeeper's flags.
func (p *plan) withNewLines(edited, derived string) (string, error) {
	own, values := valuesOf(edited), valuesOf(derived)
	var lines []string
	for _, line := range parseContent(derived) {
		if value, isSet := own[keyOf(line)]; !isSet {
			lines = append(lines, properties.FormatLine(line.Key, line.Value))
		} else if err := p.checkOverride(keyOf(line), value, values); err != nil {
			return "", err
		}
	}
	return withSection(edited, "From ZooKeeper, at a repetition of the migration.", lines), nil
}

// checkOverride lets the operator's value win, unless that would lift a restriction of ZooKeeper's.
func (p *plan) checkOverride(key, own string, derived map[string]string) error {
	switch value, isSet := derived[key]; {
	case !isSet, value == own:
	case slices.Contains(requiredAuthKeys, key) && !strings.EqualFold(value, "false") && !strings.EqualFold(value, own):
		return p.errConflict(key)
	default:
		p.warnf("%s keeps its own value of %s, which differs from ZooKeeper's", p.file.path, key)
	}
	return nil
}

func (p *plan) errConflict(key string) error {
	return fmt.Errorf("%s has another value of %s than the migration needs: remove that line, and change the setting after the migration", p.file.path, shown(key))
}

func withSection(content, comment string, lines []string) string {
	if len(lines) == 0 {
		return content
	}
	return strings.TrimRight(content, "\n") + "\n" + strings.Join(section(comment, lines), "\n") + "\n"
}
