package cli

import (
	"strings"

	"github.com/clipperhouse/displaywidth"
)

// line is a line that is being edited, as the parts before and after the cursor. The cursor moves by
// grapheme clusters: a letter with its marks, a syllable, an emoji of several code points.
type line struct{ before, after string }

// String returns the whole line.
func (l *line) String() string { return l.before + l.after }

// firstCharacter returns the first character of s, "" if there is none.
func firstCharacter(s string) string {
	all := displaywidth.StringGraphemes(s)
	if !all.Next() {
		return ""
	}
	return all.Value()
}

// lastCharacter returns the last character of s, "" if there is none.
func lastCharacter(s string) (last string) {
	for all := displaywidth.StringGraphemes(s); all.Next(); {
		last = all.Value()
	}
	return last
}

// lastWord returns the last word of s, with the blanks after it.
func lastWord(s string) string {
	return s[strings.LastIndexAny(strings.TrimRight(s, blanks), blanks)+1:]
}

// firstWord returns the first word of s, with the blanks before it.
func firstWord(s string) string {
	start := len(s) - len(strings.TrimLeft(s, blanks))
	if end := strings.IndexAny(s[start:], blanks); end >= 0 {
		return s[:start+end]
	}
	return s
}

// moveLeft moves the cursor left across the given text, which must be a suffix of l.before.
func (l *line) moveLeft(over string) {
	l.before, l.after = strings.TrimSuffix(l.before, over), over+l.after
}

// moveRight moves the cursor right across the given text, which must be a prefix of l.after.
func (l *line) moveRight(over string) { l.before, l.after = l.before+over, l.after[len(over):] }

// handleKey handles a key that moves the cursor or deletes text.
func (l *line) handleKey(k key) {
	switch k {
	case keyLeft:
		l.moveLeft(lastCharacter(l.before))
	case keyRight:
		l.moveRight(firstCharacter(l.after))
	case keyWordLeft:
		l.moveLeft(lastWord(l.before))
	case keyWordRight:
		l.moveRight(firstWord(l.after))
	case keyHome:
		l.moveLeft(l.before)
	case keyToEnd:
		l.moveRight(l.after)
	case keyBackspace:
		l.before = strings.TrimSuffix(l.before, lastCharacter(l.before))
	case keyDelete, keyEOF:
		l.after = l.after[len(firstCharacter(l.after)):]
	case keyCutWord:
		l.before = strings.TrimSuffix(l.before, lastWord(l.before))
	case keyCutBefore:
		l.before = ""
	case keyCutAfter:
		l.after = ""
	}
}
