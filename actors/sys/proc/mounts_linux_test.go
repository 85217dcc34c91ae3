package proc

import (
	"slices"
	"strings"
	"testing"
)

func TestParseMounts_ReadsUnusualLines(t *testing.T) {
	got, err := ParseMounts(strings.NewReader(`1 0 8:1 /a\134040 /my\040disk rw shared:4 - ext4 /dev/sda1 rw
2 1 0:5 / /docker rw - 9p drvfs rw,path=C:\Program Files
4 1 0:7 / /no-source rw - tmpfs  rw
`))
	want := []Mount{
		{1, 0, "8:1", `/a\040`, "/my disk", "ext4", "rw"},
		{2, 1, "0:5", "/", "/docker", "9p", `rw,path=C:\Program`},
		{4, 1, "0:7", "/", "/no-source", "tmpfs", "rw"},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
