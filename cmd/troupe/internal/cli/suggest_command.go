package cli

import (
	"net"
	"net/netip"
	"strings"

	"github.com/spf13/cobra"
)

// replacedCommands says what to use for the commands of older releases of zkCli, and of zk-shell.
var replacedCommands = map[string]string{"rmr": "deleteall", "ls2": "ls -s", "grep": "find PATH -data TEXT"}

// unknownCommandError returns the error for an unknown command. It names similar ones.
func unknownCommandError(name string) error {
	const text = "Command not found: %s"
	if now, ok := replacedCommands[name]; ok {
		return usageErrorf(text+"; use %s", name, now)
	}
	if isAddress(name) {
		return usageErrorf(text+"; to name a server, use --server %s, or connect %s in the shell", name, name, name)
	}
	all := &cobra.Command{}
	for _, command := range commandNames() {
		if strings.EqualFold(command, name) {
			return usageErrorf(text+"; did you mean %s?", name, command)
		}
		all.AddCommand(&cobra.Command{Use: command, Run: func(*cobra.Command, []string) {}})
	}
	for all.SuggestionsMinimumDistance = 1; all.SuggestionsMinimumDistance <= min(2, len(name)/2); all.SuggestionsMinimumDistance++ {
		if similar := all.SuggestionsFor(name); len(similar) > 0 {
			return usageErrorf(text+"; did you mean %s?", name, strings.Join(similar, " or "))
		}
	}
	return usageErrorf(text, name)
}

// isAddress reports whether a word looks like a server's address, or a list of them.
func isAddress(s string) bool {
	first, _, _ := strings.Cut(s, ",")
	first, _, _ = strings.Cut(first, "/")
	if _, err := netip.ParseAddr(first); err == nil || first == "localhost" {
		return true
	}
	host, port, err := net.SplitHostPort(first)
	return err == nil && host != "" && port != "" && strings.Trim(port, "0123456789") == ""
}
