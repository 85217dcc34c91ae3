package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestWhitelist_WarnsIfItGivesLessThanItSays(t *testing.T) {
	grantsFile := filepath.Join(t.TempDir(), "grants")
	if err := os.WriteFile(grantsFile, []byte("end\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const required = "enforce.auth.enabled=true enforce.auth.schemes=digest "
	granted := grantsKey + "=" + grantsFile + " "
	for lines, want := range map[string]string{
		required + "zookeeper.4lw.commands.whitelist=mntr,cons": "remove the prefix",
		required + "-Dzookeeper.4lw.commands.whitelist=mntr":    "remove the prefix",
		required + "4lw.commands.whitelist=mntr,cons":           "",
		required: "",
		"zookeeper.4lw.commands.whitelist=mntr,cons": "",

		granted + "4lw.commands.whitelist=mntr,wchp": "in spite of this whitelist: wchp",
		granted + "4lw.commands.whitelist=*":         "in spite of this whitelist: dump, wchc, wchp",
		granted + "4lw.commands.whitelist=mntr,srst": "",
		granted:                    "",
		"4lw.commands.whitelist=*": "",
	} {
		_, warnings, err := Load(writeAccessConfig(t, "clientPort=2181 "+lines))
		if err != nil {
			t.Fatalf("%s: %v", lines, err)
		}
		warnings = slices.DeleteFunc(warnings, func(w Warning) bool { return w.Key == requiredKey })
		if (len(warnings) == 0) != (want == "") || want != "" && !strings.HasSuffix(warnings[0].Reason, want) {
			t.Errorf("%s: the warnings are %v, want %q", lines, warnings, want)
		}
	}
}
