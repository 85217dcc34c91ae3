package command

import (
	"errors"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"troupe/bench/internal/report"
)

// byteSize is a flag such as 64MiB.
type byteSize uint64

func (b *byteSize) Type() string { return "size" }

func (b *byteSize) String() string {
	if *b%humanize.MiByte == 0 {
		return strconv.FormatUint(uint64(*b/humanize.MiByte), 10) + "MiB"
	}
	return strconv.FormatUint(uint64(*b), 10)
}

func (b *byteSize) Set(text string) error {
	n, err := humanize.ParseBytes(text)
	if err != nil {
		return errors.New("want a size such as 64MiB")
	}
	*b = byteSize(n)
	return nil
}

// program is a flag that names a binary. It holds an absolute path, because a server runs in a directory of its own.
type program string

func (p *program) Type() string { return "string" }

func (p *program) String() string { return string(*p) }

func (p *program) Set(name string) (err error) {
	if name != "" {
		if name, err = exec.LookPath(name); err != nil {
			return err
		}
		name, err = filepath.Abs(name)
	}
	*p = program(name)
	return err
}

// fixedWarmup is a flag that replaces the automatic warm-up.
type fixedWarmup struct {
	seconds   *float64
	automatic *bool
}

func (w fixedWarmup) Type() string { return "float" }

func (w fixedWarmup) String() string {
	if *w.automatic {
		return ""
	}
	return strconv.FormatFloat(*w.seconds, 'g', -1, 64)
}

func (w fixedWarmup) Set(text string) (err error) {
	*w.automatic = false
	*w.seconds, err = strconv.ParseFloat(text, 64)
	return err
}

// commandLine returns the command with the flags that were given. Reports are passed around, so it hides credentials.
func commandLine(cmd *cobra.Command) string {
	const hidden = "REDACTED"
	secretLine := regexp.MustCompile(`(?is)^([^=]*(?:password|secret|digest|token|headers)[^=]*=).*`)
	words := strings.Fields(cmd.CommandPath())
	cmd.Flags().Visit(func(f *pflag.Flag) {
		value := f.Value.String()
		if list, ok := f.Value.(pflag.SliceValue); ok {
			var items []string
			for _, item := range list.GetSlice() {
				items = append(items, secretLine.ReplaceAllString(item, "${1}"+hidden))
			}
			value = strings.Join(items, ",")
		}
		switch {
		case f.Name == "auth":
			words = append(words, "--auth", hidden)
		case f.NoOptDefVal == "":
			words = append(words, "--"+f.Name, value)
		case f.NoOptDefVal == value:
			words = append(words, "--"+f.Name)
		default:
			words = append(words, "--"+f.Name+"="+value)
		}
	})
	return report.ShellCommand(words...)
}
