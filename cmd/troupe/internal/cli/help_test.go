//go:build integration

package cli

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// TestHelp_CoversEveryCommandAndFlag also checks that each example parses.
func TestHelp_CoversEveryCommandAndFlag(t *testing.T) {
	if len(helpTexts) != len(commands) {
		t.Errorf("%d commands have a help text, want all %d", len(helpTexts), len(commands))
	}
	for name, command := range commands {
		text := helpTexts[name]
		for _, letter := range strings.ReplaceAll(command.flags.letters, ":", "") {
			if !strings.Contains(text, " -"+string(letter)) {
				t.Errorf("help %s does not explain -%c", name, letter)
			}
		}
		for _, long := range command.flags.longNames {
			if !strings.Contains(text, " -"+long+" ") {
				t.Errorf("help %s does not explain -%s", name, long)
			}
		}
		words, err := splitWords(text[strings.LastIndexByte(text, '\n')+1:])
		if err != nil || len(words) == 0 || words[0] != name {
			t.Errorf("the example of %s is %q (error %v), want a line that starts with that command", name, words, err)
			continue
		}
		p, err := command.flags.parse(words[1:])
		if err != nil || len(p.args) < command.min || command.max >= 0 && len(p.args) > command.max {
			t.Errorf("the example %q has invalid flags or the wrong number of arguments: %v", words, err)
		}
	}
}

func TestHelp_ExplainsOneCommand(t *testing.T) {
	for args, want := range map[string]string{
		"help create": "Example:\n  create -p /app/greeting \"hello, world\"\n",
		"put --help":  "Example:\n  put /config/app \"workers=4\"\n",
		"ls -h":       "Example:\n  ls -R /app\n",
		"put /a -h":   "Unrecognized option: -h\n",
		"help creat":  "Command not found: creat; did you mean create?\n",
	} {
		var out, errs bytes.Buffer
		s := shellOptions{server: startSmallServer(t).Addr().String(), timeout: 30 * time.Second, version: "1"}
		err := run(t.Context(), s, strings.Fields(args), strings.NewReader(""), &out, &errs)
		if !strings.HasSuffix(out.String()+errs.String(), want) || (err != nil) != (errs.Len() > 0) {
			t.Errorf("%s: got stdout %q, stderr %q, error %v; want output that ends with %q", args, out.String(), errs.String(), err, want)
		}
	}
}
