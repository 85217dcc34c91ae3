package config

import (
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// shellEvaluator evaluates the variable assignments of shell scripts. It runs no commands, so values that only a shell could
// compute are unknown.
type shellEvaluator struct {
	vars map[string]string
	// positions maps each variable name, and each word in a value, to the file and line where it first occurred.
	positions map[string]position
	skipped   []jvmFlag // flags that only a shell could evaluate
	file      string    // name of the script that is being read
	text      string    // source text of the script that is being read
	lines     []string  // the lines of that source text
}

// position is a file name and line number, for messages.
type position struct {
	file string
	line int // 0 for a source without lines
}

func (p position) String() string { return formatFileLine(p.file, p.line) }

// jvmFlag is one argument of the JVM's command line, with the file and line that it comes from.
type jvmFlag struct {
	position
	word           string
	sharedVariable string // the environment variable that the flag comes from, if other programs share that variable
}

// unknownPart replaces a part of a value that only a shell could compute.
const unknownPart = "\x01"

// restOfFile is the placeholder in warnings for everything after a syntax error, which a shell would not run either.
const restOfFile = "the rest of the file"

// newScript returns a script with the variables of the environment, and those that Apache ZooKeeper's
// scripts set for a configuration in dir.
func newScript(dir string) *shellEvaluator {
	s := &shellEvaluator{vars: map[string]string{}, positions: map[string]position{}}
	for _, name := range []string{"ZOOBINDIR", "ZOOKEEPER_PREFIX", "BASH_SOURCE", "RANDOM"} {
		s.vars[name] = unknownPart
	}
	s.vars["HOSTNAME"], _ = os.Hostname()
	for _, pair := range os.Environ() {
		name, value, _ := strings.Cut(pair, "=")
		s.assign(name, value, func(string) position { return position{file: name + " in the environment"} })
	}
	s.vars["ZOOCFGDIR"] = dir
	return s
}

// assign sets a shell variable. For error messages, it records the file and line of each word in the value, which the
// callback provides.
func (s *shellEvaluator) assign(name, value string, at func(word string) position) {
	s.vars[name] = value
	for _, word := range append(splitWords(value), name) {
		if _, met := s.positions[word]; !met {
			s.positions[word] = at(word)
		}
	}
}

// splitFlags splits the value of the named shell variable into JVM flags.
func (s *shellEvaluator) splitFlags(name string) []jvmFlag {
	var list []jvmFlag
	for _, word := range splitWords(s.vars[name]) {
		list = append(list, jvmFlag{position: s.positions[word], word: word})
	}
	return list
}

// read interprets a script, up to the first syntax error.
func (s *shellEvaluator) read(text, file string) {
	s.file, s.text, s.lines = file, text, strings.Split(text, "\n")
	parser := syntax.NewParser(syntax.Variant(syntax.LangBash))
	for statement, err := range parser.StmtsSeq(strings.NewReader(text)) {
		if err != nil {
			s.skipped = append(s.skipped, jvmFlag{position: position{file, errorLine(err)}, word: restOfFile})
			return
		}
		s.evalStatement(statement)
	}
}

// errorLine returns the line of a syntax error.
func errorLine(err error) int {
	var grammar syntax.ParseError
	var dialect syntax.LangError
	switch {
	case errors.As(err, &grammar):
		return int(grammar.Pos.Line())
	case errors.As(err, &dialect):
		return int(dialect.Pos.Line())
	}
	return 1
}

func (s *shellEvaluator) evalStatement(statement *syntax.Stmt) {
	switch command := statement.Cmd.(type) {
	case *syntax.CallExpr:
		s.evalCall(command)
	case *syntax.DeclClause: // a declaration such as export
		s.evalAssignments(command.Args)
	case *syntax.Block:
		for _, inner := range command.Stmts {
			s.evalStatement(inner)
		}
	case nil:
	default:
		s.recordSkippedFlags(command)
	}
}

func (s *shellEvaluator) evalCall(call *syntax.CallExpr) {
	if len(call.Args) == 0 {
		s.evalAssignments(call.Assigns)
		return
	}
	switch call.Args[0].Lit() {
	case "unset":
		for _, word := range call.Args[1:] {
			delete(s.vars, word.Lit())
		}
	case ".", "source", "eval":
		s.recordSkippedFlags(call)
	}
}

func (s *shellEvaluator) evalAssignments(list []*syntax.Assign) {
	for _, a := range list {
		if a.Naked || a.Name == nil {
			continue
		}
		value, err := s.expand(a.Value)
		if err != nil || a.Array != nil || a.Index != nil || len(value) > maxFileSize {
			s.recordSkippedFlags(a)
			continue
		}
		if a.Append {
			value = s.vars[a.Name.Value] + value
		}
		s.assign(a.Name.Value, value, func(word string) position { return s.locate(word, a) })
	}
}

// expand evaluates a shell word. It replaces each command substitution by the marker unknownPart.
func (s *shellEvaluator) expand(word *syntax.Word) (string, error) {
	if word == nil {
		return "", nil
	}
	return expand.Literal(&expand.Config{
		Env:       variables{s},
		CmdSubst:  func(w io.Writer, _ *syntax.CmdSubst) error { _, err := io.WriteString(w, unknownPart); return err },
		ProcSubst: func(*syntax.ProcSubst) (string, error) { return unknownPart, nil },
	}, word)
}

// locate returns the position of a word within a shell assignment, which may span several lines.
func (s *shellEvaluator) locate(word string, a *syntax.Assign) position {
	first, last := int(a.Pos().Line()), int(a.End().Line())
	name, _, _ := strings.Cut(strings.TrimRight(word, unknownPart), "=")
	for line := first; line <= last && line <= len(s.lines); line++ {
		if strings.Contains(s.lines[line-1], name) {
			return position{s.file, line}
		}
	}
	return position{s.file, first}
}

// recordSkippedFlags records the -D flags in a shell construct that is not evaluated, so that they can be reported. If it has none,
// but could set JVM flags, skip records its first line instead.
func (s *shellEvaluator) recordSkippedFlags(part syntax.Node) {
	var flags []jvmFlag
	matters := false
	syntax.Walk(part, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Assign:
			if n.Name != nil && n.Name.Value == "CLIENT_JVMFLAGS" {
				return false
			}
			matters = matters || n.Name != nil && slices.Contains(flagVariables, n.Name.Value)
		case *syntax.CallExpr:
			matters = matters || len(n.Args) > 0 && slices.Contains([]string{".", "source", "eval"}, n.Args[0].Lit())
		case *syntax.Word:
			for word := range strings.FieldsSeq(strings.Join(splitWords(s.sourceText(n)), " ")) {
				if strings.HasPrefix(word, "-D") {
					flags = append(flags, jvmFlag{position: position{s.file, int(n.Pos().Line())}, word: word})
				}
			}
			return false
		}
		return true
	})
	if len(flags) == 0 && matters {
		first, _, _ := strings.Cut(s.sourceText(part), "\n")
		flags = []jvmFlag{{position: position{s.file, int(part.Pos().Line())}, word: first}}
	}
	s.skipped = append(s.skipped, flags...)
}

// sourceText returns the text of a part of the script.
func (s *shellEvaluator) sourceText(part syntax.Node) string {
	return s.text[part.Pos().Offset():part.End().Offset()]
}

// variables adapts a script's variables to the expand.WriteEnviron interface of the shell parser.
type variables struct{ *shellEvaluator }

func (v variables) Get(name string) expand.Variable {
	value, set := v.vars[name]
	return expand.Variable{Set: set, Kind: expand.String, Str: value}
}

func (v variables) Set(name string, variable expand.Variable) error {
	v.vars[name] = variable.Str
	return nil
}

func (v variables) Each(each func(string, expand.Variable) bool) {
	for name := range v.vars {
		if !each(name, v.Get(name)) {
			return
		}
	}
}

// splitWords splits s at white space outside quotes, and removes the quotes. An unmatched quote is kept as it is.
func splitWords(s string) []string {
	var words []string
	var word strings.Builder
	inside := false
	for i := 0; i < len(s); i++ {
		switch c := s[i]; c {
		case ' ', '\t', '\n':
			if inside {
				words = append(words, word.String())
				word.Reset()
			}
			inside = false
			continue
		case '"', '\'':
			if n := strings.IndexByte(s[i+1:], c); n >= 0 {
				word.WriteString(s[i+1 : i+1+n])
				i += n + 1
				break
			}
			word.WriteByte(c)
		default:
			word.WriteByte(c)
		}
		inside = true
	}
	if inside {
		words = append(words, word.String())
	}
	return words
}
