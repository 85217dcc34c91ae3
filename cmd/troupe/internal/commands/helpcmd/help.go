package helpcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"troupe/actors/config"
	"troupe/cmd/troupe/manual"
)

// Limits on the search results, so that they fit on a screen or two.
const (
	maxSections = 6
	maxRelated  = 3 // related sections listed below a command's help
	maxSettings = 6
	maxExcerpt  = 240 // characters
)

// NewHelp returns the command that shows the help of a command or a page of the manual, or searches the manual.
func NewHelp() *cobra.Command {
	return &cobra.Command{
		Use:   "help [command | page | word...]",
		Short: "Show the help of a command or a page of the manual, or search the manual",
		Long: `Show the help of a command, or a page of the manual. For any other words, list
the sections of the manual and the settings that match best. If the words have the
name or the message of a client library's error, explain that error.

Otherwise the exit status is 1 if one of the words does not occur in the manual.`,
		Example: `  troupe help start
  troupe help contents
  troupe help rolling restart
  troupe help 'KeeperErrorCode = NoAuth for /app'`,
		ValidArgsFunction: completeHelp,
		RunE: func(c *cobra.Command, args []string) error {
			query := strings.Join(args, " ")
			if about, rest, err := c.Root().Find(args); err == nil && len(rest) == 0 {
				return showHelp(about, query)
			}
			hits, unknown := manual.Search(query)
			settings := matchingSettings(query)
			if e, found := manual.FindError(query); found {
				explanation := fmt.Sprintf("# %s\n\n%s\n\nThe manual lists [all errors](%s.md).\n\n", e.Name, e.Explanation, manual.ErrorsPage)
				if len(unknown) == 0 { // otherwise the query is a pasted message, whose other words match by chance
					explanation += sectionList("In the manual", hits, maxRelated) + settings
				}
				showText(c.OutOrStdout(), manual.Format(explanation, pageWidth()))
				return nil
			}
			if settings == "" && (len(hits) == 0 || len(unknown) > 0) {
				return noMatchError(query, hits)
			}
			showText(c.OutOrStdout(), manual.Format(sectionList("In the manual", hits, maxSections)+settings, pageWidth()))
			return nil
		},
	}
}

// showHelp prints a manual page, or a command's help followed by the page of that name, if any, and by related sections. A
// user who asks for "restore" may want the procedure rather than the flags.
func showHelp(about *cobra.Command, query string) error {
	about.InitDefaultHelpFlag()
	if err := about.Help(); err != nil || !about.Runnable() || query == "" {
		return err
	}
	for _, p := range manual.Pages {
		if p.Name == query {
			fmt.Fprint(about.OutOrStdout(), "\n"+manual.Format(p.Text(), pageWidth()))
		}
	}
	hits, _ := manual.Search(query)
	_, err := fmt.Fprint(about.OutOrStdout(), manual.Format("\n"+sectionList("See also", hits, maxRelated), pageWidth()))
	return err
}

// noMatchError returns the error for a failed search. It lists the sections that match part of the query.
func noMatchError(query string, partial []manual.SearchHit) error {
	var closest strings.Builder
	for _, h := range partial[:min(len(partial), maxRelated)] {
		fmt.Fprintf(&closest, "\n  partial match: %s (troupe help %s)", h.Heading, h.Page.Name)
	}
	return fmt.Errorf("the manual has nothing about %q; 'troupe help %s' lists all pages%s", query, manual.ContentsPage, &closest)
}

// sectionList formats the first n hits as Markdown. It returns "" if there are none.
func sectionList(title string, hits []manual.SearchHit, n int) string {
	if len(hits) == 0 {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n\n", title)
	for i, h := range hits[:min(len(hits), n)] {
		excerpt := cmp.Or(h.Excerpt, h.Page.Summary)
		if r := []rune(excerpt); len(r) > maxExcerpt {
			excerpt = string(r[:maxExcerpt]) + "…"
		}
		fmt.Fprintf(&b, "%d. [%s](%s.md)\n\n   %s\n\n", i+1, h.Heading, h.Page.Name, strings.TrimLeft(excerpt, "#| "))
	}
	return b.String()
}

// keyEffectLabels has the labels that help prints before the description of a zoo.cfg key that Troupe ignores or refuses.
var keyEffectLabels = map[config.KeySupport]string{config.Ignored: "no effect: ", config.Refused: "prevents startup: it "}

// matchingSettings formats the keys whose name or description has all words of the query, as Markdown. Matches in the name come
// first. It returns "" if there are none.
func matchingSettings(query string) string {
	words := strings.Fields(strings.ToLower(query))
	matches := func(text string) bool {
		return len(words) > 0 && !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(strings.ToLower(text), w) })
	}
	var byName, byDescription []string
	for _, k := range config.Keys() {
		row := fmt.Sprintf("| `%s` | %s |\n", k.Name, manual.EscapeCell(keyEffectLabels[k.KeySupport]+k.Description))
		if matches(k.Name) {
			byName = append(byName, row)
		} else if matches(k.Name + " " + k.Description) {
			byDescription = append(byDescription, row)
		}
	}
	rows := append(byName, byDescription...)
	if len(rows) == 0 {
		return ""
	}
	text := "# Settings\n\n| key | |\n" + strings.Join(rows[:min(len(rows), maxSettings)], "")
	if len(rows) > maxSettings {
		text += fmt.Sprintf("\nThe [configuration reference](keys.md) has %d more.\n", len(rows)-maxSettings)
	}
	return text
}

// completeHelp completes the names of commands and pages.
func completeHelp(c *cobra.Command, args []string, prefix string) (all []cobra.Completion, _ cobra.ShellCompDirective) {
	parent, rest, err := c.Root().Find(args)
	if err != nil || len(rest) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	for _, child := range parent.Commands() {
		if (child.IsAvailableCommand() || !child.Runnable()) && strings.HasPrefix(child.Name(), prefix) {
			all = append(all, cobra.CompletionWithDesc(child.Name(), child.Short))
		}
	}
	return all, cobra.ShellCompDirectiveNoFileComp
}
