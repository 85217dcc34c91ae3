package site

import (
	"fmt"
	"slices"
	"strings"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire/properties"
)

// describeChange says how a file changes. It shows no value but those of the grants, since any other may be a secret.
func describeChange(name string, have, want files) string {
	if _, exists := have[name]; !exists {
		return name + ": new"
	}
	var changes []string
	switch before, after := decode(have[name]), decode(want[name]); name {
	case configFile:
		old, _ := parseZooCfg(have[name]) // an invalid file is described as far as it goes
		wanted, _ := parseZooCfg(want[name])
		changes = wanted.changedKeys(old)
	case jaasFile:
		changes = describeUsers(before, after)
	case grantsFile:
		old, _ := grants.Parse([]byte(before)) // as above
		wanted, _ := grants.Parse([]byte(after))
		changes = slices.Concat(describeMissing("removes", old, wanted), describeMissing("adds", wanted, old))
	}
	if len(changes) == 0 {
		return name + ": changed"
	}
	return name + ": " + output.EscapeForTerminal(strings.Join(changes, ", "))
}

// decode returns a file's text, or "" if it is none.
func decode(content []byte) string {
	text, _ := properties.Decode(content)
	return text.Content
}

func describeUsers(before, after string) (changes []string) {
	old, _ := parsePasswords(before) // an invalid file has no users
	wanted, _ := parsePasswords(after)
	changes = slices.Concat(describeMissing("removes", old.users(), wanted.users()), describeMissing("adds", wanted.users(), old.users()))
	for _, user := range wanted.users() {
		switch {
		case old.of(user) == "":
		case old.of(user) != wanted.of(user):
			changes = append(changes, "changes the password of "+user)
		case old[oldPrefix+user] != wanted[oldPrefix+user]:
			changes = append(changes, "changes the old password of "+user)
		}
	}
	return changes
}

// describeMissing has an entry for each of the items that others lacks.
func describeMissing[T comparable](verb string, items, others []T) (changes []string) {
	isOther := make(map[T]bool, len(others))
	for _, item := range others {
		isOther[item] = true
	}
	for _, item := range items {
		if !isOther[item] {
			changes = append(changes, fmt.Sprintf("%s %v", verb, item))
		}
	}
	return changes
}
