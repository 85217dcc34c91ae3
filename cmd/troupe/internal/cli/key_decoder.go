package cli

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// key is a key that edits the line or ends it. Other keys type text.
type key int

const (
	keyNone key = iota // a key that the line editor ignores
	keyEnter
	keyInterrupt // Ctrl-C
	keyEOF       // Ctrl-D: deletes a character, or ends the input if the line is empty
	keyTab
	keyLeft
	keyRight
	keyWordLeft
	keyWordRight
	keyHome
	keyToEnd
	keyUp
	keyDown
	keyBackspace
	keyDelete
	keyCutWord
	keyCutBefore
	keyCutAfter
	keyClear
	keySearch // Ctrl-R: searches the history
	keyCancel // Ctrl-G: ends a search
	keyPasteStart
	keyPasteEnd
)

// In bracketed paste mode, a terminal sends keyPasteStart and keyPasteEnd around pasted text.
const (
	bracketedPasteOn  = "\x1b[?2004h"
	bracketedPasteOff = "\x1b[?2004l"
)

// controlKeys are the keys that terminals send as one control character.
var controlKeys = map[byte]key{
	'\r': keyEnter, '\n': keyEnter, '\t': keyTab, 0x7f: keyBackspace,
	'A' - '@': keyHome, 'B' - '@': keyLeft, 'C' - '@': keyInterrupt, 'D' - '@': keyEOF, 'E' - '@': keyToEnd,
	'F' - '@': keyRight, 'G' - '@': keyCancel, 'H' - '@': keyBackspace, 'K' - '@': keyCutAfter, 'L' - '@': keyClear,
	'N' - '@': keyDown, 'P' - '@': keyUp, 'R' - '@': keySearch, 'U' - '@': keyCutBefore, 'W' - '@': keyCutWord,
}

// escapeKeys are the keys that terminals send as an escape character and more characters.
var escapeKeys = map[string]key{
	"[A": keyUp, "[B": keyDown, "[C": keyRight, "[D": keyLeft, "[H": keyHome, "[F": keyToEnd,
	"OA": keyUp, "OB": keyDown, "OC": keyRight, "OD": keyLeft, "OH": keyHome, "OF": keyToEnd,
	"[1~": keyHome, "[3~": keyDelete, "[4~": keyToEnd, "[7~": keyHome, "[8~": keyToEnd,
	"[1;5C": keyWordRight, "[1;3C": keyWordRight, "f": keyWordRight,
	"[1;5D": keyWordLeft, "[1;3D": keyWordLeft, "b": keyWordLeft, "\x7f": keyCutWord,
	"[200~": keyPasteStart, "[201~": keyPasteEnd,
}

// decodeKey decodes either a run of text or one key from the start of the input. n is the number of bytes consumed, and
// 0 if the first key or character is incomplete.
func decodeKey(typed []byte) (text string, k key, n int) {
	for n < len(typed) && typed[n] >= ' ' && typed[n] != 0x7f && utf8.FullRune(typed[n:]) {
		_, size := utf8.DecodeRune(typed[n:])
		n += size
	}
	switch {
	case n > 0:
		return stripUntypeable(string(typed[:n])), keyNone, n
	case len(typed) == 0 || typed[0] >= ' ' && typed[0] != 0x7f:
		return "", keyNone, 0
	case typed[0] != '\x1b':
		return "", controlKeys[typed[0]], 1
	}
	n = escapeLength(typed)
	if n == 0 {
		return "", keyNone, 0
	}
	return "", escapeKeys[string(typed[1:n])], n
}

// escapeLength returns the length of the escape sequence at the beginning of typed, or 0 if it is not
// complete yet.
func escapeLength(typed []byte) int {
	switch {
	case len(typed) < 2:
		return 0
	case typed[1] == 'O' && len(typed) < 3:
		return 0
	case typed[1] == 'O':
		return 3
	case typed[1] != '[':
		return 2
	}
	for i := 2; i < len(typed); i++ {
		if typed[i] >= '@' && typed[i] <= '~' {
			return i + 1
		}
	}
	return 0
}

// stripUntypeable returns s without invalid UTF-8, and without control characters other than tabs.
func stripUntypeable(s string) string {
	return strings.Map(func(r rune) rune {
		isControl := unicode.IsControl(r) && r != '\t'
		if r == utf8.RuneError || isControl {
			return -1
		}
		return r
	}, s)
}
