package imageconfig

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"troupe/wire/properties"
)

// variables reads the environment of a container.
type variables struct {
	get func(string) string
	// problems collects the errors about invalid or unsupported variables, which prevent the server from starting.
	problems []error
}

func newVariables(environment []string) *variables {
	all := make(map[string]string, len(environment))
	for _, pair := range environment {
		name, value, _ := strings.Cut(pair, "=")
		all[name] = value
	}
	return &variables{get: func(name string) string { return all[name] }}
}

// value returns a trimmed variable, or "" if it is not set. As in Bitnami's image, the file named by NAME_FILE takes
// precedence.
func (v *variables) value(name string) string { return v.singleLine(name, v.text(name)) }

// text returns the trimmed value of a variable, which may have several lines. The file named by NAME_FILE takes
// precedence.
func (v *variables) text(name string) string {
	file := v.get(name + "_FILE")
	if file == "" {
		return strings.TrimSpace(v.get(name))
	}
	value, err := readText(file)
	if err != nil {
		v.refuse("%s_FILE: %w", name, err)
	}
	return value
}

// readText returns the trimmed text of a user's file.
func readText(path string) (string, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	text, err := properties.Decode(data)
	switch {
	case err != nil:
		return "", fmt.Errorf("%s: %w", path, err)
	case !properties.IsText(text.Content):
		return "", fmt.Errorf("%s is not valid UTF-8: save the file as UTF-8", path)
	}
	return strings.TrimSpace(text.Content), nil
}

// singleLine refuses a value with several lines, which would inject further zoo.cfg keys.
func (v *variables) singleLine(name, value string) string {
	value = strings.TrimSpace(value)
	if strings.ContainsAny(value, "\r\n") {
		v.refuse("the value of %s has more than one line: remove the line breaks", name)
		return ""
	}
	return value
}

// firstSet returns the value of the first named variable that is set, or "".
func (v *variables) firstSet(names ...string) string {
	for _, name := range names {
		if value := v.value(name); value != "" {
			return value
		}
	}
	return ""
}

// valueOr returns the value of a variable, or the given default if the variable is not set.
func (v *variables) valueOr(name, other string) string { return cmp.Or(v.value(name), other) }

// enabled reports whether a boolean variable is true.
func (v *variables) enabled(name string) bool {
	switch value := strings.ToLower(v.value(name)); value {
	case "1", "yes", "true":
		return true
	case "", "0", "no", "false":
	default:
		v.refuse("%s is %q; want yes or no", name, value)
	}
	return false
}

// list returns the parts of a variable, which are separated by blanks, commas or semicolons.
func (v *variables) list(name string) []string {
	return strings.FieldsFunc(v.text(name), func(r rune) bool { return strings.ContainsRune(" \t\r\n,;", r) })
}

func (v *variables) refuse(format string, args ...any) {
	if err := fmt.Errorf(format, args...); !slices.ContainsFunc(v.problems, func(e error) bool { return e.Error() == err.Error() }) {
		v.problems = append(v.problems, err)
	}
}

func (v *variables) err() error { return errors.Join(v.problems...) }
