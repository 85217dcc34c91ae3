package httpapi

import (
	"net/netip"
	"regexp"
	"strings"
)

var (
	// clientRuleLine matches a fairness rule for one client, also in a comment, and captures the client.
	clientRuleLine = regexp.MustCompile(`(?i)^(.*?fairness\.(?:weight|limit))\.((?:\\.|[^=\s])*)`)
	superUserLine  = regexp.MustCompile(`(?i)^(.*?superUser)`)
)

// hideUserNames returns the text of a configuration without the user names in fairness rules and super user settings.
// Anybody may ask for initial_configuration, whereas user names need the right to end sessions.
func hideUserNames(config string) string {
	var b strings.Builder
	inHiddenLine := false
	for line := range strings.Lines(config) {
		continues := strings.HasSuffix(strings.TrimRight(line, "\r\n"), `\`)
		if inHiddenLine {
			inHiddenLine = continues
			continue
		}
		if rule := clientRuleLine.FindStringSubmatch(line); rule != nil && !isAddressOrRange(strings.ReplaceAll(rule[2], `\`, "")) {
			line, inHiddenLine = rule[1]+".<hidden>=<hidden>\n", continues
		} else if key := superUserLine.FindString(line); key != "" {
			line, inHiddenLine = key+"=<hidden>\n", continues
		}
		b.WriteString(line)
	}
	return b.String()
}

func isAddressOrRange(client string) bool {
	_, err := netip.ParsePrefix(client)
	return err == nil || isAddress(client)
}
