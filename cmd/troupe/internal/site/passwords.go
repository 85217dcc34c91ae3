package site

import (
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"troupe/actors/security/jaas"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// The prefixes of a user's options in the JAAS file.
const (
	currentPrefix = "user_"
	oldPrefix     = "old_user_"
)

// passwords has the options of the JAAS file's section Server, by name.
type passwords map[string]string

func parsePasswords(text string) (passwords, error) {
	// Only a server knows its system properties, so a reference stands for itself.
	section, found, err := jaas.Parse(text, "Server", func(name string) (string, bool) { return "${" + name + "}", true })
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, errors.New("there is no section Server")
	}
	all := passwords{}
	for _, m := range section {
		if m.IsDigest() {
			maps.Copy(all, m.Options)
		}
	}
	return all, nil
}

func (s *Site) passwords() (passwords, error) {
	text, err := s.readText(jaasFile)
	if err != nil {
		return nil, output.WithCode(output.InvalidConfig, err)
	}
	all, err := parsePasswords(text)
	if err != nil {
		return nil, output.Errorf(output.InvalidConfig, "%s: %w", s.path(jaasFile), err)
	}
	return all, nil
}

func (p passwords) of(user string) string { return p[currentPrefix+user] }

func (p passwords) users() (names []string) {
	for _, option := range slices.Sorted(maps.Keys(p)) {
		if name, isUser := strings.CutPrefix(option, currentPrefix); isUser {
			names = append(names, name)
		}
	}
	return names
}

func newPassword() string { return rand.Text() }

// digestModule matches the JAAS file up to the place of the first option of its users.
var digestModule = regexp.MustCompile(`(?ms)^\s*Server\s*\{.*?(Digest|Plain|Scram)LoginModule\s+(?i:required|requisite|sufficient|optional)`)

// editPasswords sets options in a JAAS file, and deletes those whose value is "". It keeps comments and other sections.
func editPasswords(text string, changes passwords) (string, error) {
	want, err := parsePasswords(text)
	if err != nil {
		return "", err
	}
	start := digestModule.FindStringIndex(text)
	if start == nil {
		return "", errors.New("the section Server has no DigestLoginModule")
	}
	head, options, added := text[:start[1]], text[start[1]:], ""
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if _, exists := want[name]; exists {
			option := regexp.MustCompile(`\s+"?` + regexp.QuoteMeta(name) + `"?\s*=\s*("(\\.|[^"\\])*"|'[^']*'|[^\s;]+)`)
			options = option.ReplaceAllString(options, "")
		}
		delete(want, name)
		if value := changes[name]; value != "" {
			want[name] = value
			added += fmt.Sprintf("\n    %s=%s", name, quoteJAAS(value))
		}
	}
	edited := head + added + options
	// The parser proves that the edit has changed nothing else.
	if got, err := parsePasswords(edited); err != nil || !maps.Equal(got, want) {
		return "", errors.New("its layout cannot be edited safely: give each option a line of its own, without a comment")
	}
	return edited, nil
}

func quoteJAAS(value string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value) + `"`
}

func (s *Site) changePasswords(changes passwords) error {
	text, err := s.readText(jaasFile)
	if err != nil {
		return err
	}
	if text, err = editPasswords(text, changes); err != nil {
		return output.Errorf(output.InvalidConfig, "%s: %w", s.path(jaasFile), err)
	}
	return s.write(jaasFile, text)
}
