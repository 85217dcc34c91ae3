package helpcmd

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"troupe/cmd/troupe/manual"
)

// MaxPageWidth limits the line length on wide terminals, because longer lines are hard to read.
const MaxPageWidth = 100

// NewPages returns a help topic for each page of the manual, as in "troupe help configuration". A page that is named
// like a command gets none, which would shadow the command: showHelp prints it.
func NewPages(commands []*cobra.Command) (topics []*cobra.Command) {
	for _, p := range manual.Pages {
		if slices.ContainsFunc(commands, func(c *cobra.Command) bool { return c.Name() == p.Name }) {
			continue
		}
		c := &cobra.Command{Use: p.Name, Short: p.Summary, Hidden: p.Name != manual.ContentsPage}
		c.SetHelpFunc(func(c *cobra.Command, _ []string) { showText(c.OutOrStdout(), manual.Format(p.Text(), pageWidth())) })
		topics = append(topics, c)
	}
	return topics
}

// pageWidth returns the width of the terminal, if there is one.
func pageWidth() int {
	if width, _, err := term.GetSize(int(os.Stdout.Fd())); err == nil && width > 20 {
		return min(width, MaxPageWidth)
	}
	return MaxPageWidth
}

// showText writes a text. If the terminal has fewer lines than the text, a pager shows it.
func showText(w io.Writer, text string) {
	if _, height, err := term.GetSize(int(os.Stdout.Fd())); w != os.Stdout || err != nil || strings.Count(text, "\n") < height || !runPager(text) {
		fmt.Fprint(w, text)
	}
}

// runPager runs the pager that $PAGER names, or else less. It returns false if there is none.
func runPager(text string) bool {
	command, set := os.LookupEnv("PAGER")
	if !set {
		command = "less"
	}
	words := strings.Fields(command)
	if len(words) == 0 {
		return false
	}
	if _, err := exec.LookPath(words[0]); err != nil {
		return false
	}
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Env = append(os.Environ(), "LESS="+cmp.Or(os.Getenv("LESS"), "FRX"))
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(text), os.Stdout, os.Stderr
	signal.Ignore(os.Interrupt) // Ctrl-C is for the pager
	defer signal.Reset(os.Interrupt)
	return cmd.Run() == nil
}
