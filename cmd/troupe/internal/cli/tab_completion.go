package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// completionTimeout is how long tab completion waits for the server.
	completionTimeout = 2 * time.Second
	// maxCompletions limits the number of completions that are listed.
	maxCompletions = 200
)

// complete handles Tab: it completes the word before the cursor as far as all
// completions agree, and lists them if it can't add anything.
func (s *shell) complete(ctx context.Context, l line) line {
	before, w := wordAtEnd(l.before)
	command := strings.TrimSpace(before) == ""
	stem := w.text[:strings.LastIndexByte(w.text, '/')+1]
	var found []string
	switch {
	case command:
		stem, found = "", withPrefix(commandNames(), w.text)
	case strings.HasPrefix(w.text, "/"), s.takesRelativePath(strings.Fields(before)[0]):
		found = withPrefix(s.childrenOf(ctx, stem), w.text[len(stem):])
	}
	if len(found) == 0 {
		return l
	}
	completed := stem + commonPrefix(found)
	certain := completed == w.text
	w.text = completed
	switch {
	case certain && len(found) > 1:
		s.printCompletions(found)
	case certain && !command && len(s.childrenOf(ctx, completed+"/")) > 0:
		w.text += "/"
	case certain:
		w.open = false // close the word's quote, if it has one
	}
	l.before = before + w.quoted()
	if command && len(found) == 1 && l.after == "" {
		l.before += " "
	}
	return l
}

func (s *shell) takesRelativePath(command string) bool {
	return command == "cd" || s.workingPath != "" && commands[command].path != noPath
}

// printCompletions prints the possible completions. It ignores write errors, which the next redraw of the line would hit, too.
func (s *shell) printCompletions(found []string) {
	more := ""
	if n := len(found) - maxCompletions; n > 0 {
		found, more = found[:maxCompletions], fmt.Sprintf("  and %d more", n)
	}
	s.out.text(strings.Join(found, "  ") + more + "\n")
	_ = s.out.flush()
}

// childrenOf returns the children of a path that is empty or ends with a slash. It returns none if
// the server does not answer.
func (s *shell) childrenOf(ctx context.Context, path string) []string {
	path = absolutePath(cmp.Or(s.workingPath, "/"), cmp.Or(path, "."))
	if path != "/" {
		path = strings.TrimSuffix(path, "/")
	}
	if s.session == nil || checkPath(path) != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	children, _, err := s.session.Children(ctx, path, false)
	if err != nil {
		return nil
	}
	slices.Sort(children)
	return children
}

func withPrefix(words []string, prefix string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !strings.HasPrefix(w, prefix) })
}

// commonPrefix returns the longest common prefix of sorted words, in whole characters.
func commonPrefix(words []string) string {
	first, last := []rune(words[0]), []rune(words[len(words)-1])
	n := 0
	for n < len(first) && n < len(last) && first[n] == last[n] {
		n++
	}
	return string(first[:n])
}
