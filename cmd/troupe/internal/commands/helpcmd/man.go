package helpcmd

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/sys/flagusage"
	"troupe/actors/telemetry/version"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// newMan returns the hidden command that prints the man page, which the packages contain.
func newMan() *cobra.Command {
	return &cobra.Command{
		Use:    "man",
		Short:  "Print the man page",
		Long:   "Print the man page, for 'troupe man | man -l -'.",
		Args:   output.NoArguments,
		Hidden: true,
		RunE:   func(cmd *cobra.Command, _ []string) error { return writeMan(cmd.OutOrStdout(), cmd.Root()) },
	}
}

// writeMan writes a man page with the help of every command, keeping the help's line breaks.
func writeMan(w io.Writer, root *cobra.Command) error {
	var b strings.Builder
	fmt.Fprintf(&b, ".TH TROUPE 1 \"\" \"troupe %s\"\n.SH NAME\ntroupe \\- %s\n", version.Number, escapeRoff(strings.ToLower(root.Short[:1])+root.Short[1:]))
	part := func(title, text string) {
		fmt.Fprintf(&b, ".SH %q\n.in 0\n.nf\n%s\n.fi\n", title, escapeRoff(strings.Trim(text, "\n")))
	}
	part("DESCRIPTION", root.Long)
	var pages []string
	var each func(of *cobra.Command)
	each = func(of *cobra.Command) {
		for _, c := range of.Commands() {
			switch {
			case !c.Runnable() && !c.HasSubCommands():
				pages = append(pages, fmt.Sprintf("  troupe help %-14s %s", c.Name(), c.Short))
			case !c.IsAvailableCommand() || c.Name() == "help":
			default:
				text := c.UseLine() + "\n\n" + c.Long + "\n"
				flagusage.OmitSwitchValues(c.LocalFlags())
				if flags := c.LocalFlags().FlagUsages(); flags != "" {
					text += "\n" + flags
				}
				if c.Example != "" {
					text += "\nExamples:\n" + c.Example
				}
				part(c.CommandPath(), text)
				each(c)
			}
		}
	}
	each(root)
	part("SEE ALSO", "The manual:\n"+strings.Join(pages, "\n"))
	_, err := io.WriteString(w, b.String())
	return err
}

// escapeRoff escapes text for a man page.
func escapeRoff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "^", `\(ha`, "~", `\(ti`).Replace(text)
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, ".") {
			lines[i] = `\&` + line
		}
	}
	return strings.Join(lines, "\n")
}
