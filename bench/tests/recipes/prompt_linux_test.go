//go:build integration

package recipes

import (
	"strings"
	"testing"
)

func TestImport_ShowsNoProgressOverThePromptOfAnExport(t *testing.T) {
	t.Parallel()
	term := openTerminal(t, "env", "TERM=xterm", "sh", "-c",
		`troupe cli create /a 1; troupe export --path /a --auth digest:ann | troupe import - --as /b; echo "status $?"`)
	term.press("", "assword")
	if screen := term.screen.String(); strings.Contains(screen, "Validating") {
		t.Errorf("while the export asks for its password, the screen has %q", screen)
	}
	term.press("secret\n", "Validating")
	term.press("", "status 0")
}
