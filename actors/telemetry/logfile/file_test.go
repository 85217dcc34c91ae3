package logfile

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
)

func open(t *testing.T, path string) *File {
	t.Helper()
	f, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	})
	return f
}

func say(t *testing.T, f *File, n int) {
	t.Helper()
	if _, err := fmt.Fprintf(f, "{\"n\":%d}\n", n); err != nil {
		t.Fatal(err)
	}
}

func wantContent(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s has %q, %v; want %q", filepath.Base(path), got, err, want)
	}
}

func TestFile_SurvivesRenameRemovalAndTruncation(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.log")
	f := open(t, path)
	say(t, f, 1)
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	if err := f.Reopen(); err != nil {
		t.Fatal(err)
	}
	wantContent(t, path, "")
	say(t, f, 2)
	wantContent(t, path+".1", "{\"n\":1}\n")
	wantContent(t, path, "{\"n\":2}\n")

	if err := os.Rename(path, path+".2"); err != nil { // rename the log again, this time without calling Reopen
		t.Fatal(err)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	say(t, f, 3)
	wantContent(t, path, "{\"n\":3}\n")
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	say(t, f, 4)
	wantContent(t, path, "{\"n\":4}\n")
	if err := os.Truncate(path, 0); err != nil { // logrotate's copytruncate
		t.Fatal(err)
	}
	say(t, f, 5)
	wantContent(t, path, "{\"n\":5}\n")
}

func TestFile_RotatesAtMaxSize(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a.log")
	f := open(t, path)
	f.maxSize = 1000
	pad := strings.Repeat("x", 80)
	for n := range 1000 {
		if _, err := fmt.Fprintf(f, "{\"n\":%d,\"pad\":%q}\n", n, pad); err != nil {
			t.Fatal(err)
		}
		if n%10 == 9 {
			time.Sleep(time.Millisecond) // rotated files are named by the time in milliseconds
		}
	}
	if info, err := os.Stat(path); err != nil || info.Size() > 1000 || info.Mode().Perm() != permissions {
		t.Errorf("got %v, %v, want at most 1000 bytes and mode 0640", info, err)
	}
	var names []string
	wait.NoError(t, func() error {
		entries, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		names = names[:0]
		for _, e := range entries {
			names = append(names, e.Name())
		}
		if strings.Count(strings.Join(names, " "), ".gz") == MaxBackups && len(names) == MaxBackups+1 {
			return nil
		}
		return fmt.Errorf("timed out waiting for the rotated files; got %q", names)
	})
	last := lines(t, unzipped(t, filepath.Join(dir, names[MaxBackups-1])))
	if next := lines(t, read(t, path)); last[len(last)-1]+1 != next[0] || next[len(next)-1] != 999 {
		t.Errorf("lines were lost in the rotation: %v, then %v", last, next)
	}
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func unzipped(t *testing.T, path string) []byte {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(read(t, path)))
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// lines returns the number in each line of a log. It fails the test if a line is not JSON.
func lines(t *testing.T, log []byte) (numbers []int) {
	t.Helper()
	for line := range bytes.Lines(log) {
		var fields struct{ N int }
		if err := json.Unmarshal(line, &fields); err != nil {
			t.Fatalf("%q is not JSON: %v", line, err)
		}
		numbers = append(numbers, fields.N)
	}
	return numbers
}

func TestFile_TerminatesPartialLastLine(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.log")
	if err := os.WriteFile(path, []byte("{\"n\":1}\n{\"n\""), 0o600); err != nil {
		t.Fatal(err)
	}
	say(t, open(t, path), 2)
	wantContent(t, path, "{\"n\":1}\n{\"n\"\n{\"n\":2}\n")
}

// TestFile_LogsNumberOfLostLines checks that, after two failed writes, the next write logs that two lines were lost.
func TestFile_LogsNumberOfLostLines(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.log")
	f := open(t, path)
	whole := f.file
	broken, err := os.Open(path) // a read-only descriptor, so that writes fail
	if err != nil {
		t.Fatal(err)
	}
	f.file = broken
	for range 2 {
		if _, err := f.Write([]byte("{}\n")); err == nil {
			t.Fatal("writing to a read-only file succeeded, want an error")
		}
	}
	if err := broken.Close(); err != nil {
		t.Fatal(err)
	}
	f.file = whole
	say(t, f, 3)
	if got := string(read(t, path)); !strings.Contains(got, `"lines":2,`) || strings.Count(got, "\n") != 2 || !strings.HasSuffix(got, "{\"n\":3}\n") {
		t.Errorf("log = %q, want a notice of two lost lines, and then line 3", got)
	}
}
