//go:build integration

package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"troupe/actors/actortest/require"
	"troupe/bench/internal/report"
	"troupe/bench/internal/sweep"
)

func openTerminal() (user, program *os.File, err error) {
	user, err = os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return nil, nil, err
	}
	n, err := unix.IoctlGetInt(int(user.Fd()), unix.TIOCGPTN)
	if err := errors.Join(err, unix.IoctlSetPointerInt(int(user.Fd()), unix.TIOCSPTLCK, 0)); err != nil {
		return nil, nil, err
	}
	program, err = os.OpenFile(fmt.Sprint("/dev/pts/", n), os.O_RDWR|unix.O_NOCTTY, 0)
	return user, program, err
}

func outputOn(t *testing.T, open func() (read, write *os.File, err error), args ...string) string {
	read, write, err := open()
	require.NoError(t, err)
	defer read.Close()
	cmd := New(nil)
	cmd.SetArgs(args)
	cmd.SetOut(write)
	result := make(chan error, 1)
	go func() { result <- errors.Join(cmd.Execute(), write.Close()) }()
	text, err := io.ReadAll(read)
	if !errors.Is(err, unix.EIO) { // a terminal's end of file
		require.NoError(t, err)
	}
	require.NoError(t, <-result)
	return string(text)
}

func TestReports_AreMarkdownExceptOnATerminal(t *testing.T) {
	if got := outputOn(t, os.Pipe, "report", "../results/sweep.json"); !strings.Contains(got, "|---|") {
		t.Errorf("a pipe got no Markdown table:\n%s", got)
	}
	got := outputOn(t, openTerminal, "report", "../results/sweep.json")
	if !strings.Contains(got, "ops/s") || strings.ContainsAny(got, "|`") {
		t.Errorf("want tables without Markdown on a terminal:\n%s", got)
	}
	for line := range strings.SplitSeq(got, "\r\n") {
		if utf8.RuneCountInString(line) > 100 {
			t.Errorf("over 100 columns: %s", line)
		}
	}
}

func TestBriefSweep_ShowsEachRateOnceOnATerminal(t *testing.T) {
	const file = "../results/sweep.json"
	r, err := sweep.ReadFiles(file)
	require.NoError(t, err)
	rate := r.Sizes[0].Rows[0].Targets[0].Median.OpsPerSecond
	eitherForm := regexp.MustCompile(fmt.Sprintf(` %.0f\b| %s\s`, rate, report.FormatNumber(rate)))
	for want, got := range map[int]string{1: outputOn(t, openTerminal, "report", file), 3: outputOn(t, os.Pipe, "report", file)} {
		if n := len(eitherForm.FindAllString(got, -1)); n != want {
			t.Errorf("%s occurs %d times, want %d:\n%s", eitherForm, n, want, got)
		}
	}
}

func TestReports_PrintJSON(t *testing.T) {
	var got map[string]any
	require.NoError(t, json.Unmarshal([]byte(outputOn(t, os.Pipe, "report", "--json", "../results/sweep.json")), &got))
	if got["sizes"] == nil {
		t.Errorf("got %v, want the field sizes", got)
	}
}
