package differential

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Line prefixes of recorded replies: one for a standalone server's reply, and one for an ensemble's reply where that
// differs.
const (
	replyPrefix    = "< "
	ensembleAnswer = "<< "
)

// checksumLinePrefix is the prefix of a script's last line. That line holds a checksum of all other lines, and is written once
// Apache ZooKeeper has given the recorded replies.
const checksumLinePrefix = "confirmed "

// Script is a sequence of requests for a fresh server, with the replies recorded from Apache ZooKeeper.
type Script struct {
	Name      string
	Config    []string // lines of zoo.cfg
	JVMArgs   []string // arguments for Apache's JVM, for settings that it does not read from zoo.cfg
	RunOnlyOn string   // the only deployment (standalone or ensemble) that the script runs on; "" for both
	Lines     []ScriptLine
	// RecordOnlyOn is set if Apache ZooKeeper's replies can be recorded only from a standalone server or only
	// from an ensemble. For example, an Apache ensemble never answers a write that it cannot decode.
	RecordOnlyOn string
	Checksum     string // checksum of the text that Apache ZooKeeper has confirmed; see HasValidChecksum
}

// ScriptLine is one step with its recorded replies. Without a step it is a comment or setting, which is preserved verbatim.
type ScriptLine struct {
	Number              int // 1-based line number in the file
	Text                string
	ScriptStep          *ScriptStep
	WantReplies         []string // the replies recorded from a standalone server, or from an ensemble if the script is ensemble-only
	WantEnsembleReplies []string // an ensemble's replies; nil if they equal the standalone replies
}

// answers returns the recorded replies of a standalone server or of an ensemble.
func (l *ScriptLine) answers(ensemble bool) []string {
	if ensemble && l.WantEnsembleReplies != nil {
		return l.WantEnsembleReplies
	}
	return l.WantReplies
}

// ScriptStep is one action of a script. In these examples, "a" is the name of a connection and "-" stands for none:
//
//	a connect timeout=30000 ...   opens a session; see connectFrame
//	a create /x "" open 0         sends a request: an operation's name or op:N, and its body
//	a #77 exists /x no            sends a request with this xid
//	a {                           sends the requests up to "}" in one TCP segment; the first may be a connect
//	a open                        opens a TCP connection and sends nothing
//	a cut delete /x -1            sends the request once for every truncation of its body
//	a bytes 12 x'00'              sends unframed bytes, then reads until the server closes the connection
//	a eof                         reads until the server closes the connection
//	a drop                        closes the connection, but not the session
//	a await /x                    waits until /x is deleted
//	a login bob secret            authenticates by SASL with DIGEST-MD5
//	a rebase                      restarts the numbering of zxids, after a step where they may differ
//	a rebase /x                   creates /x, and numbers zxids from that create
//	a hold                        stops reading a's events after the steps of other connections
//	a release                     resumes that; hold and release are for events with unpredictable timing
//	- alone                       stops all servers but home, and waits until home is read-only
//	- word wchp                   sends a four-letter word on a connection of its own
//	- keys srvr                   lists the keys in a four-letter word's output
//	- values srvr Mode Zxid       lists the values of these keys
type ScriptStep struct {
	ConnName       string
	Action         string // "request", "burst" (several pipelined requests), or a special action such as "connect"
	Op             string // the operation, if the step is a request
	Xid            *int32 // the request's explicit xid, or nil
	Args           []RequestToken
	PipelinedSteps []ScriptStep
}

var verbs = map[string]bool{"connect": true, "open": true, "bytes": true, "eof": true, "drop": true,
	"await": true, "login": true, "rebase": true, "hold": true, "release": true,
	"alone": true, "word": true, "keys": true, "values": true}

// LoadScript reads a script.
func LoadScript(path string) (*Script, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s, err := ParseScript(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	s.Name = strings.TrimSuffix(filepath.Base(path), ".txt")
	return s, nil
}

// ParseScript reads a script's text.
func ParseScript(text string) (*Script, error) {
	s := &Script{}
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	for i := 0; i < len(lines); i++ {
		line := ScriptLine{Number: i + 1, Text: lines[i]}
		if want, ok := strings.CutPrefix(line.Text, replyPrefix); ok && len(s.Lines) > 0 {
			last := &s.Lines[len(s.Lines)-1]
			last.WantReplies = append(last.WantReplies, want)
			continue
		}
		if want, ok := strings.CutPrefix(line.Text, ensembleAnswer); ok && len(s.Lines) > 0 {
			last := &s.Lines[len(s.Lines)-1]
			last.WantEnsembleReplies = append(last.WantEnsembleReplies, want)
			continue
		}
		if strings.HasSuffix(line.Text, " {") {
			for i++; i < len(lines) && lines[i] != "}"; i++ {
				line.Text += "\n" + lines[i]
			}
			line.Text += "\n}"
		}
		if err := s.add(line); err != nil {
			return nil, fmt.Errorf("line %d: %w", line.Number, err)
		}
	}
	return s, nil
}

// add parses one line of a script: a comment, a setting or a step.
func (s *Script) add(line ScriptLine) error {
	if sum, ok := strings.CutPrefix(line.Text, checksumLinePrefix); ok {
		s.Checksum = sum
		return nil
	}
	switch setting, rest, _ := strings.Cut(line.Text, " "); {
	case line.Text == "" || setting[0] == '#':
	case setting == "config":
		s.Config = append(s.Config, rest)
	case setting == "jvm":
		s.JVMArgs = append(s.JVMArgs, rest)
	case setting == "only":
		s.RunOnlyOn = rest
	case setting == "recorded":
		s.RecordOnlyOn = rest
	default:
		step, err := ParseStep(line.Text)
		if err != nil {
			return err
		}
		line.ScriptStep = step
	}
	s.Lines = append(s.Lines, line)
	return nil
}

// ParseStep reads one step.
func ParseStep(text string) (*ScriptStep, error) {
	name, rest, _ := strings.Cut(text, " ")
	if inner, ok := strings.CutPrefix(rest, "{\n"); ok {
		step := &ScriptStep{ConnName: name, Action: "burst"}
		for line := range strings.SplitSeq(strings.TrimSuffix(inner, "\n}"), "\n") {
			one, err := ParseStep(name + " " + strings.TrimSpace(line))
			if err != nil {
				return nil, err
			}
			step.PipelinedSteps = append(step.PipelinedSteps, *one)
		}
		return step, nil
	}
	tokens, err := tokenize(rest)
	if err != nil {
		return nil, err
	}
	if len(tokens) == 0 {
		return nil, fmt.Errorf("step without a verb: %q", text)
	}
	return newStep(name, tokens)
}

func newStep(name string, tokens []RequestToken) (*ScriptStep, error) {
	step := &ScriptStep{ConnName: name, Action: "request"}
	switch first := string(tokens[0]); {
	case verbs[first]:
		step.Action, step.Args = first, tokens[1:]
		return step, nil
	case first == "cut":
		step.Action, tokens = first, tokens[1:]
	case first[0] == '#':
		xid, err := strconv.ParseInt(first[1:], 10, 32)
		if err != nil {
			return nil, err
		}
		x := int32(xid)
		step.Xid, tokens = &x, tokens[1:]
	}
	if len(tokens) == 0 {
		return nil, fmt.Errorf("step on %s without an operation", name)
	}
	if _, err := parseOp(string(tokens[0])); err != nil {
		return nil, err
	}
	step.Op, step.Args = string(tokens[0]), tokens[1:]
	_, err := encodeBody(step.Args, 0)
	return step, err
}

// WaitsForTimers reports whether the script waits for time to pass.
func (s *Script) WaitsForTimers() bool {
	return slices.ContainsFunc(s.Lines, func(l ScriptLine) bool {
		return l.ScriptStep != nil && (l.ScriptStep.Action == "await" || l.ScriptStep.Action == "alone")
	})
}

// HasValidChecksum reports whether the script is unchanged since Apache ZooKeeper gave its recorded replies.
func (s *Script) HasValidChecksum() bool { return s.Checksum == scriptChecksum(s.text()) }

// UpdateChecksum marks the script's current text as confirmed by Apache ZooKeeper.
func (s *Script) UpdateChecksum() { s.Checksum = scriptChecksum(s.text()) }

func scriptChecksum(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))[:16] }

// Text formats the script, with its recorded replies.
func (s *Script) Text() string {
	if s.Checksum == "" {
		return s.text()
	}
	return s.text() + checksumLinePrefix + s.Checksum + "\n"
}

func (s *Script) text() string {
	var b strings.Builder
	for _, line := range s.Lines {
		b.WriteString(line.Text + "\n")
		for _, want := range line.WantReplies {
			b.WriteString(replyPrefix + want + "\n")
		}
		for _, want := range line.WantEnsembleReplies {
			b.WriteString(ensembleAnswer + want + "\n")
		}
	}
	return b.String()
}

// Text is the step as it is written in a script.
func (step *ScriptStep) Text() string {
	if step.Action != "burst" {
		return step.ConnName + " " + step.action()
	}
	var b strings.Builder
	b.WriteString(step.ConnName + " {\n")
	for i := range step.PipelinedSteps {
		b.WriteString("  " + step.PipelinedSteps[i].action() + "\n")
	}
	return b.String() + "}"
}

// action formats the step without the name of its connection.
func (step *ScriptStep) action() string {
	var words []string
	if step.Action != "request" {
		words = append(words, step.Action)
	}
	if step.Xid != nil {
		words = append(words, fmt.Sprintf("#%d", *step.Xid))
	}
	if step.Op != "" {
		words = append(words, step.Op)
	}
	for _, arg := range step.Args {
		words = append(words, string(arg))
	}
	return strings.Join(words, " ")
}
