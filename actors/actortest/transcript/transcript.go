// Package transcript tests a pure state machine with text files of events and effects.
//
//	== A title that states the rule
//	0s Signalled Number=SIGTERM ToGroup
//	    0s -> Forward Number=SIGTERM ToGroup
//	5s
//
// A line that begins with a time is an input: the name of a struct, and its fields that are not zero. A time alone lets the
// clock advance. Indented lines are the effects, which "go test -update" writes. Lines with # are comments. Each title starts
// a new machine.
package transcript

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
)

var update = flag.Bool("update", false, "rewrite the effects in the transcripts")

// Driver adapts a state machine to a transcript.
type Driver interface {
	// Step returns the effects of an input as a slice of structs or of lines, or nil.
	Step(now time.Duration, input any) (effects any)
}

// Timer is a Driver whose machine asks for an event at a certain time.
type Timer interface {
	Due() (at time.Duration, event any)
}

// Run checks the transcripts in testdata/*.txt. It takes a zero value of each type of input.
func Run(t *testing.T, newDriver func() Driver, inputs ...any) {
	RunDir(t, "testdata", newDriver, inputs...)
}

// RunDir is like Run, for a package that has a directory of transcripts for each Driver.
func RunDir(t *testing.T, dir string, newDriver func() Driver, inputs ...any) {
	files, err := filepath.Glob(filepath.Join(dir, "*.txt"))
	if err != nil || len(files) == 0 {
		t.Fatalf("found no transcripts: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		parts := strings.Split(string(text), "\n== ") // the first is the file's introduction
		if len(parts) == 1 {
			t.Errorf("%s has no title", file)
		}
		for i := 1; i < len(parts); i++ {
			title, want, _ := strings.Cut(parts[i], "\n")
			t.Run(title, func(t *testing.T) {
				got := (&player{t: t, driver: newDriver(), inputs: inputs}).play(want)
				parts[i] = title + "\n" + got
				if got != want && !*update {
					t.Errorf("%s has:\n%s\nbut the machine does:\n%s", file, want, got)
				}
			})
		}
		if *update {
			require.NoError(t, os.WriteFile(file, []byte(strings.Join(parts, "\n== ")), 0o644))
		}
	}
}

// player plays one transcript, and writes it again with the machine's effects.
type player struct {
	t      *testing.T
	driver Driver
	inputs []any
	now    time.Duration
	output strings.Builder
}

func (p *player) play(script string) string {
	for line := range strings.Lines(script) {
		words := strings.Fields(line)
		switch {
		case strings.HasPrefix(line, " "):
			continue
		case len(words) == 0, words[0] == "#":
			p.output.WriteString(line)
			continue
		}
		at, err := time.ParseDuration(words[0])
		if err != nil || at < p.now {
			p.t.Fatalf("%q does not begin with a time from %v on", line, p.now)
		}
		p.advance(at)
		p.output.WriteString(line)
		if len(words) > 1 {
			p.step(p.parse(words[1], words[2:]))
			p.advance(at)
		}
	}
	return p.output.String()
}

// advance sets the clock, and delivers the events that the machine asks for until then.
func (p *player) advance(until time.Duration) {
	timer, hasTimer := p.driver.(Timer)
	for steps := 0; hasTimer; steps++ {
		at, event := timer.Due()
		if at > until {
			break
		}
		if steps == 10000 {
			p.t.Fatalf("the machine spins at %v", p.now)
		}
		p.now = max(p.now, at)
		p.step(event)
	}
	p.now = until
}

func (p *player) step(input any) {
	effects := p.driver.Step(p.now, input)
	if effects == nil {
		return
	}
	for _, element := range reflect.ValueOf(effects).Seq2() {
		effect := reflect.ValueOf(element.Interface())
		line, isLine := element.Interface().(string)
		if !isLine {
			line = effect.Type().Name() + formatFields(effect)
		}
		fmt.Fprintf(&p.output, "    %v -> %s\n", p.now, line)
	}
}

func (p *player) parse(name string, fields []string) any {
	i := slices.IndexFunc(p.inputs, func(input any) bool { return reflect.TypeOf(input).Name() == name })
	if i < 0 {
		p.t.Fatalf("%s is no input", name)
	}
	input := reflect.New(reflect.TypeOf(p.inputs[i])).Elem()
	for _, field := range fields {
		key, text, _ := strings.Cut(field, "=")
		if err := parseField(input.FieldByName(key), text); err != nil {
			p.t.Fatalf("%s %s: %v", name, field, err)
		}
	}
	return input.Interface()
}
