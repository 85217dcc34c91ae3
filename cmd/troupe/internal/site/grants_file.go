package site

import (
	"slices"
	"strings"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
)

var emptyGrants = "# PATH ACCESS IDENTITY, as in: /billing rw sasl:billing\n" + string(grants.Format(nil))

func saslID(user string) wire.ID { return wire.ID{Scheme: "sasl", ID: user} }

// isIdentityOf reports whether an identity is that of a user's password, or of the certificate in its bundle.
func isIdentityOf(id wire.ID, user string) bool {
	return id == saslID(user) || id == wire.ID{Scheme: "x509", ID: "CN=" + user}
}

func isGrantOf(g grants.Grant, user string) bool { return isIdentityOf(g.Identity, user) }

// grants returns the text of the grants file, and its grants. A site without that file has none.
func (s *Site) grants() (text string, all []grants.Grant, err error) {
	if !s.has(grantsFile) && !s.config.hasGrants() {
		return emptyGrants, nil, nil
	}
	if text, err = s.readText(grantsFile); err != nil {
		return "", nil, output.WithCode(output.InvalidConfig, err)
	}
	if all, err = grants.Parse([]byte(text)); err != nil {
		return "", nil, output.Errorf(output.InvalidConfig, "%s: %w", s.path(grantsFile), err)
	}
	return text, all, nil
}

// editGrants adds grants to a valid file, and deletes those for which isRemoved is true. It keeps all other lines.
func editGrants(text string, add []grants.Grant, isRemoved func(grants.Grant) bool) string {
	endMark := string(grants.Format(nil))
	var edited strings.Builder
	for line := range strings.Lines(text) {
		if strings.TrimSpace(line) == strings.TrimSpace(endMark) {
			for _, g := range add {
				edited.WriteString(g.String() + "\n")
			}
		} else if one, err := grants.Parse([]byte(line + "\n" + endMark)); err == nil && len(one) == 1 {
			if isRemoved(one[0]) {
				continue
			}
			add = slices.DeleteFunc(slices.Clone(add), func(g grants.Grant) bool { return g == one[0] })
		}
		edited.WriteString(line)
	}
	return edited.String()
}

func (s *Site) addGrants(add []grants.Grant) error {
	text, _, err := s.grants()
	if err != nil {
		return err
	}
	return s.write(grantsFile, editGrants(text, add, func(grants.Grant) bool { return false }))
}

func (s *Site) removeGrants(user string) error {
	text, all, err := s.grants()
	if err != nil || len(all) == 0 {
		return err
	}
	return s.write(grantsFile, editGrants(text, nil, func(g grants.Grant) bool { return isGrantOf(g, user) }))
}
