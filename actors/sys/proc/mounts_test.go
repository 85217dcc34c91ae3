package proc

import (
	"slices"
	"testing"
)

func TestParseMounts_ReadsUnusualLines(t *testing.T) {
	got := ParseMounts(`1 0 8:1 /a\134040 /my\040disk rw shared:4 - ext4 /dev/sda1 rw
2 1 0:5 / /docker rw - 9p drvfs rw,path=C:\Program Files
3 1 0:6 /
4 1 0:7 / /no-source rw - tmpfs  rw
`)
	want := []Mount{
		{"8:1", `/a\040`, "/my disk", "ext4", "rw"},
		{"0:5", "/", "/docker", "9p", `rw,path=C:\Program Files`},
		{"0:7", "/", "/no-source", "tmpfs", "rw"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
