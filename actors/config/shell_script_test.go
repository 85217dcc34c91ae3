package config

import (
	"runtime"
	"strings"
	"testing"

	"troupe/wire/properties"
)

// FuzzScript: no shell script makes the evaluator panic, and every JVM flag is attributed to a line of the script.
func FuzzScript(f *testing.F) {
	for _, s := range []string{
		"export JVMFLAGS=\"-Da=1 \\\n -Db=$(x) ${C:-d}\" E='f'\n", "if a; then JVMFLAGS=-Da; fi\n. b\n", "JVMFLAGS+=$((1+2)){a,b}~\n",
		"unset A; { SERVER_JVMFLAGS=`-Dx`; }", "declare -a A=(1 2); JVMFLAGS=${A[1]}${A#*-}${!A}${A:?}", "JVMFLAGS=<(a)$'\\x00'\"$@\"",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, data string) {
		content, err := properties.Decode([]byte(data))
		if err != nil {
			return
		}
		s := newScript("/conf")
		s.read(content.Content, "java.env")
		lines := strings.Count(content.Content, "\n") + 1
		for _, flag := range append(s.allFlags(), s.skipped...) {
			if flag.file == "java.env" && (flag.line < 1 || flag.line > lines) {
				t.Errorf("flag %q is attributed to line %d, want 1 to %d", flag.word, flag.line, lines)
			}
		}
	})
}

// TestScript_ParsingMemoryIsLinearInLength: the memory for a script that needs a shell does not grow with the square of
// its length.
func TestScript_ParsingMemoryIsLinearInLength(t *testing.T) {
	text := "if a; then\n" + strings.Repeat("b -Dx=1\n", 5000) + "fi\n"
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s := newScript("/conf")
	s.read(text, "java.env")
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; used > uint64(1000*len(text)) || len(s.skipped) != 5000 {
		t.Errorf("%d flags skipped and %d MB allocated for a script of %d bytes, want 5000 flags and linear memory", len(s.skipped), used>>20, len(text))
	}
}
