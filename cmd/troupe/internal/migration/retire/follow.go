package retire

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/persistence/durable"
	"troupe/wire/properties"
)

func isFollow(p properties.Property) bool { return strings.TrimPrefix(p.Key, "zookeeper.") == "follow" }

// findFollow returns the follow= line that applies in a zoo.cfg's content.
func findFollow(content string) (properties.Property, bool) {
	for _, p := range slices.Backward(properties.Parse(properties.Text{Content: content})) {
		if isFollow(p) {
			return p, true
		}
	}
	return properties.Property{}, false
}

func withoutFollow(content string) string {
	if _, found := findFollow(content); !found {
		return content
	}
	return properties.Edit(content, func(p properties.Property) ([]string, bool) { return nil, isFollow(p) })
}

// withFollow puts the line back at its place, so that 'troupe takeover --undo' finds the file as it was prepared.
func (r record) withFollow(content string) string {
	if _, found := findFollow(content); found {
		return content
	}
	lines := strings.Split(content, "\n")
	at := min(max(r.FollowLine, 1), len(lines)) - 1
	if at > 0 && strings.HasSuffix(strings.TrimSuffix(lines[at-1], "\r"), `\`) { // the file has been edited, and that line continues
		at = 0
	}
	return strings.Join(slices.Insert(lines, at, properties.FormatLine("follow", r.Follow)), "\n")
}

// editConfig changes a zoo.cfg, or the file that it links to, and keeps its owner and mode. It prints done if it has.
func editConfig(configPath string, edit func(string) string, done string, out io.Writer) error {
	path, err := filepath.EvalSymlinks(configPath)
	if err != nil {
		return err
	}
	info, statErr := os.Stat(path)
	content, err := os.ReadFile(path)
	if err := errors.Join(statErr, err); err != nil {
		return err
	}
	wanted := edit(string(content))
	if wanted == string(content) {
		return nil
	}
	err = durable.Replace(path, 0o600, func(f *os.File) error {
		_, err := f.WriteString(wanted)
		return errors.Join(err, copyOwner(f, info), f.Chmod(info.Mode().Perm()))
	})
	if err == nil {
		fmt.Fprintln(out, done)
	}
	return err
}
