package inplace

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/migration/zkprocess"
	"troupe/wire"
	"troupe/wire/properties"
)

// oldServer is this machine's ZooKeeper server, as it was configured before the first Prepare.
type oldServer struct {
	process  zkprocess.Server
	path     string // of its zoo.cfg
	flags    []string
	files    []*file // the zoo.cfg, and the dynamicConfigFile if there is one
	settings settings
	members  []membership.Server // sorted by id
	id       wire.ServerID

	workingDir string // set only for a stopped server
}

type settings []config.ApacheSetting

// value returns "" for a setting that is missing or has no effect.
func (all settings) value(name string) string {
	for _, s := range all {
		if s.Name == name && s.Support != config.Ignored {
			return s.Value
		}
	}
	return ""
}

// linesOf returns the lines that set some keys.
func (all settings) linesOf(keys ...string) (lines []string) {
	for _, key := range keys {
		if value := all.value(key); value != "" {
			lines = append(lines, properties.FormatLine(key, value))
		}
	}
	return lines
}

func (all settings) isOn(name string) bool { return strings.EqualFold(all.value(name), "true") }

const flagsMatter = "The flags may require authentication or TLS, which Troupe would then lack"

// readOldServer reads the running server of a zoo.cfg. written has the digests of the files of an earlier Prepare.
func readOldServer(ctx context.Context, path string, written map[string]string) (*oldServer, error) {
	if err := checkNotGenerated(path); err != nil {
		return nil, err
	}
	o := &oldServer{path: path}
	lines, err := o.readFile(path, written)
	if err != nil {
		return nil, err
	}
	var runs bool
	if o.process, runs = zkprocess.Find(path); !runs {
		// NiFi's file is in the directory conf, and its paths are relative to the one above.
		return nil, whyNoProcess(ctx, path, config.ApacheSettings(lines, nil, filepath.Dir(filepath.Dir(path))))
	}
	if o.flags, err = o.process.Flags(); err != nil {
		return nil, fmt.Errorf("%w. %s: run this command as root, or as ZooKeeper's user", err, flagsMatter)
	}
	o.settings = config.ApacheSettings(lines, o.flags, o.process.WorkingDir)
	if dynamic := o.settings.value("dynamicConfigFile"); dynamic != "" {
		more, err := o.readFile(dynamic, written)
		if err != nil {
			return nil, err
		}
		o.settings = config.ApacheSettings(append(lines, more...), o.flags, o.process.WorkingDir)
	}
	return o, o.readMembers()
}

func (o *oldServer) readFile(path string, written map[string]string) ([]properties.Property, error) {
	f, err := openFile(path, written[path] != "")
	switch {
	case err != nil:
		return nil, err
	case !f.existed:
		return nil, fmt.Errorf("%s does not exist", path)
	case strings.Contains(f.original, closedComment):
		return nil, fmt.Errorf("%s has closed client ports, and its original %[1]s%s is missing: restore the original", path, originalSuffix)
	case f.current != f.original && digest(f.current) != written[path]:
		return nil, fmt.Errorf("%s has changed since it was prepared: undo the preparation, repeat the change, and prepare again", path)
	}
	o.files = append(o.files, f)
	lines, err := parseLines(f.original)
	if err == nil {
		err = properties.CheckText(lines)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return lines, nil
}

func parseLines(content string) ([]properties.Property, error) {
	text, err := properties.Decode([]byte(content))
	return properties.Parse(text), err
}

// serverID returns the N of a key server.N.
func serverID(key string) (wire.ServerID, bool) {
	digits, is := strings.CutPrefix(key, "server.")
	id, err := membership.ParseID(digits)
	return id, is && err == nil
}

// readMembers is for a live migration, which needs an ensemble.
func (o *oldServer) readMembers() error {
	if err := o.parseMembers(); err != nil {
		return err
	}
	if o.isStandalone() {
		return fmt.Errorf("%s is for a standalone server, which no server can follow: migrate offline, as 'troupe help migration' says", o.path)
	}
	return o.readID()
}

func (o *oldServer) parseMembers() error {
	for _, s := range o.settings {
		if id, is := serverID(s.Name); is && !s.IsFlag {
			member, err := membership.ParseServer(s.Value)
			if err != nil {
				return fmt.Errorf("%s: %w", s.Name, err)
			}
			member.ID = id
			o.members = append(o.members, member)
		}
	}
	slices.SortFunc(o.members, func(a, b membership.Server) int { return cmp.Compare(a.ID, b.ID) })
	return nil
}

func (o *oldServer) isStandalone() bool {
	mayStandAlone := !strings.EqualFold(o.settings.value("standaloneEnabled"), "false")
	return len(o.members) == 0 || len(o.members) == 1 && mayStandAlone
}

func (o *oldServer) readID() error {
	path := filepath.Join(o.settings.value("dataDir"), "myid")
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	line, _, _ := strings.Cut(string(content), "\n")
	if o.id, err = membership.ParseID(strings.TrimSpace(line)); err != nil || o.rank() < 0 {
		return fmt.Errorf("%s does not have the id of a server.N line", path)
	}
	return nil
}

// rank returns the index of this server among the members.
func (o *oldServer) rank() int {
	return slices.IndexFunc(o.members, func(s membership.Server) bool { return s.ID == o.id })
}
