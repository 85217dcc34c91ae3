package cli

import "strings"

const blanks = " \t\n\v\f\r"

// word is one word of a command line. A word that begins with a single or double quote ends at the matching quote, and
// the quotes are not part of its text. Inside other words, quotes are ordinary characters.
type word struct {
	text  string
	quote string // the quote with which it began, or ""
	open  bool   // the quote is not closed
}

// cutWord splits a line into its first word and the rest. The line must not begin with whitespace.
func cutWord(line string) (w word, rest string) {
	if line[0] == '"' || line[0] == '\'' {
		w.quote = line[:1]
		text, rest, closed := strings.Cut(line[1:], w.quote)
		w.text, w.open = text, !closed
		return w, rest
	}
	end := strings.IndexAny(line, blanks)
	if end < 0 {
		end = len(line)
	}
	return word{text: line[:end]}, line[end:]
}

// splitWords cuts a line into its words.
func splitWords(line string) (words []string, err error) {
	for line = strings.TrimLeft(line, blanks); line != ""; line = strings.TrimLeft(line, blanks) {
		var w word
		w, line = cutWord(line)
		if w.open {
			return nil, usageErrorf("The closing quote is missing: %s%s", w.quote, w.text)
		}
		words = append(words, w.text)
	}
	return words, nil
}

// wordAtEnd returns the unfinished word at the end of a line, and the text before it. The word is empty if the line
// ends with whitespace or a closing quote.
func wordAtEnd(line string) (before string, w word) {
	for rest := line; ; {
		rest = strings.TrimLeft(rest, blanks)
		if rest == "" {
			return line, word{}
		}
		start := len(line) - len(rest)
		w, rest = cutWord(rest)
		if rest == "" && (w.open || w.quote == "") {
			return line[:start], w
		}
	}
}

// quoted returns the word as it can be typed: in quotes, if it had some or needs them.
func (w word) quoted() string {
	if w.quote == "" && strings.ContainsAny(w.text, blanks) || w.quote != "" && strings.Contains(w.text, w.quote) {
		w.quote, w.open = `"`, true
		if strings.Contains(w.text, `"`) {
			w.quote = "'"
		}
	}
	if w.open || w.quote == "" {
		return w.quote + w.text
	}
	return w.quote + w.text + w.quote
}
