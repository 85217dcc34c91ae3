package cli

import (
	"slices"
	"strings"
)

// flagSet describes the flags of a command.
type flagSet struct {
	letters   string   // one-letter flags: "sv:" means -s, and -v with a value
	longNames []string // flags with longer names and a value
	switches  []string // flags with longer names and no value
	exclusive bool     // at most one flag may be given
	required  string   // if not "", at least one flag must be given; the error message quotes this text
}

func (f flagSet) has(c byte) bool { return c != ':' && strings.IndexByte(f.letters, c) >= 0 }

func (f flagSet) takesValue(c byte) bool {
	i := strings.IndexByte(f.letters, c)
	return i >= 0 && i+1 < len(f.letters) && f.letters[i+1] == ':'
}

// parsedArgs has the flags and the other arguments of a command.
type parsedArgs struct {
	flags     map[byte]string
	longFlags map[string]string
	args      []string
	flagOrder []byte // the letters of the flags, in the order in which they were given
}

func (p *parsedArgs) hasFlag(c byte) bool { _, ok := p.flags[c]; return ok }

// parse parses flags as zkCli does. They may be anywhere among the arguments, and several in one
// word. A value is in the same word or the next one. "--" ends the flags.
func (f flagSet) parse(words []string) (*parsedArgs, error) {
	p := &parsedArgs{flags: map[byte]string{}, longFlags: map[string]string{}}
	for i := 0; i < len(words); i++ {
		w := words[i]
		name, value, attached := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(w, "-"), "-"), "=")
		switch {
		case len(w) > 1 && w[0] == '-' && slices.Contains(f.longNames, name):
			if !attached {
				i++
				if i == len(words) {
					return nil, usageErrorf("Missing argument for option: %s", name)
				}
				value = words[i]
			}
			p.longFlags[name] = value
		case len(w) > 1 && w[0] == '-' && !attached && slices.Contains(f.switches, name):
			p.longFlags[name] = ""
		case w == "--":
			p.args = append(p.args, words[i+1:]...)
			i = len(words)
		case len(w) < 2 || w[0] != '-':
			p.args = append(p.args, w)
		default:
			open, err := f.parseCombined(p, w)
			if err != nil {
				return nil, err
			}
			if open == 0 {
				continue
			}
			i++
			if i == len(words) || f.isFlag(words[i]) {
				return nil, usageErrorf("Missing argument for option: %c", open)
			}
			p.flags[open] = words[i]
		}
	}
	if f.required != "" && len(p.flags) == 0 {
		return nil, usageErrorf("Missing required option: %s", f.required)
	}
	return p, nil
}

// isFlag reports whether a word is a flag, and so cannot be another flag's value.
func (f flagSet) isFlag(w string) bool { return len(w) > 1 && w[0] == '-' && f.has(w[1]) }

// parseCombined parses one word of combined flags, such as -sw. It returns the letter of a flag that takes the next
// word as its value, or 0.
func (f flagSet) parseCombined(p *parsedArgs, w string) (open byte, err error) {
	for i := 1; i < len(w); i++ {
		c := w[i]
		if !f.has(c) {
			return 0, usageErrorf("Unrecognized option: %s", w)
		}
		if f.exclusive && len(p.flagOrder) > 0 && !slices.Contains(p.flagOrder, c) {
			return 0, usageErrorf("The option '%c' was specified but an option from this group has already been selected: '%c'", c, p.flagOrder[0])
		}
		p.flagOrder = append(p.flagOrder, c)
		p.flags[c] = ""
		if !f.takesValue(c) {
			continue
		}
		if i+1 == len(w) {
			return c, nil
		}
		p.flags[c] = strings.TrimPrefix(w[i+1:], "=")
		return 0, nil
	}
	return 0, nil
}
