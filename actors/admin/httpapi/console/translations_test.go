package console

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/ensemble/reason"
)

// A reason without a translation is shown in English. One with a translation must get each of its fields, and no other.
func TestTranslations_HaveTheFieldsOfTheirReasons(t *testing.T) {
	file, err := staticFiles.ReadFile("translations_messages.js")
	require.NoError(t, err)
	ofReasons, _, _ := strings.Cut(string(file), "// Their details")
	translations := make(map[string]string)
	for _, pair := range regexp.MustCompile(`(?m)^  (\w+): '(.+)',$`).FindAllStringSubmatch(ofReasons, -1) {
		translations[pair[1]] = pair[2]
	}
	if translations["no_quorum"] == "" {
		t.Fatalf("found only the translations %v", translations)
	}
	for _, r := range reason.AllTemplates() {
		m := r.Messages()[0]
		translation, found := translations[m.Code]
		delete(translations, m.Code)
		fields := strings.Count(m.Text, "{}")
		for i := range fields + 1 {
			if has := strings.Contains(translation, fmt.Sprintf("{%d}", i)); found && has != (i < fields) {
				t.Errorf("the translation of %s has {%d}: %v, but the reason has %d fields", m.Code, i, has, fields)
			}
		}
	}
	for code := range translations {
		t.Errorf("%s has a translation, but is no reason", code)
	}
}
