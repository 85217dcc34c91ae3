package keeper

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/internal/config/keeperfile"
	"troupe/wire"
	"troupe/wire/properties"
)

// IsConfigFile reports whether a file is a ClickHouse Keeper configuration. A file that sets the property dataDir is
// always a zoo.cfg, regardless of its name.
func IsConfigFile(path string, t properties.Text) bool {
	return keeperfile.IsKeeperFormat(path, t.Content) &&
		!slices.ContainsFunc(properties.Parse(t), func(l properties.Property) bool { return l.Key == "dataDir" })
}

// translator builds a Translation.
type translator struct {
	Translation
	file string
	root *keeperfile.Element
	read map[*keeperfile.Element]bool // elements that have been translated or reported
}

// setting is an XML element of a Keeper configuration, with its dotted path. Element is nil if the file lacks it.
type setting struct {
	*keeperfile.Element
	path string
}

const keeperServer = "keeper_server."

// Translate reads the configuration at path, and the files that it merges and includes. An error means that these
// cannot be read or parsed; what is wrong with their content is in Translation.Diagnostics.
func Translate(path string, readFile func(path string) (string, error)) (*Translation, error) {
	root, err := keeperfile.Read(path, readFile)
	if err != nil {
		return nil, err
	}
	t := &translator{ServerID: wire.Nobody, RejectedKeys: map[string]bool{}, file: path, root: root,
		read: map[*keeperfile.Element]bool{}}
	if root.Find("keeper_server") == nil {
		t.missingKey("keeper_server", "not set; a configuration of ClickHouse Keeper has this element, and a zoo.cfg has a line dataDir")
		return &t.Translation, nil
	}
	t.Settings.File = true
	t.get("include_from")
	t.translateDirectories()
	t.translatePorts()
	t.servers()
	t.translateTuning()
	t.translateFeatureFlags()
	t.translateTLS()
	t.recordKeyFile()
	t.httpControl()
	t.translateAccessControl()
	t.troupeKeys(setting{root.Find("troupe"), "troupe"})
	t.listValues(setting{Element: root})
	t.reportRest(setting{Element: root})
	return &t.Translation, nil
}

// get returns the Keeper setting at a dotted path, and marks it as read, so that it is not reported as ignored.
func (t *translator) get(path string) setting { return t.readChild(setting{Element: t.root}, path) }

// readChild returns the setting at a path relative to parent, and marks it as read.
func (t *translator) readChild(parent setting, path string) setting {
	return t.markRead(parent.child(parent.Find(path), path))
}

// markRead marks a setting as read. A setting whose value cannot be resolved is reported, and then treated as missing.
func (t *translator) markRead(s setting) setting {
	if s.Element == nil {
		return s
	}
	if s.UnresolvedReason != "" && !t.read[s.Element] {
		t.refuse(t.entry(s), s.UnresolvedReason)
	}
	t.read[s.Element] = true
	if s.UnresolvedReason != "" {
		s.Element = nil
	}
	return s
}

func (s setting) child(e *keeperfile.Element, name string) setting {
	return setting{e, strings.TrimPrefix(s.path+"."+name, ".")}
}

func (s setting) exists() bool { return s.Element != nil }

// textOr returns the setting's text, or the given default if the configuration lacks the setting.
func (s setting) textOr(value string) string {
	if s.exists() {
		return s.Text
	}
	return value
}

// firstPresent returns the setting at the first path that exists in the configuration. Only that one is marked as read.
func (t *translator) firstPresent(paths ...string) setting {
	for _, path := range paths {
		if t.root.Find(path) != nil {
			return t.get(path)
		}
	}
	return setting{path: paths[0]}
}

// entry converts a setting into an Entry, which has the file and line for warnings and errors.
func (t *translator) entry(s setting) Entry {
	if !s.exists() {
		return Entry{KeeperKey: s.path, ZooCfgKey: s.path, File: t.file}
	}
	return Entry{KeeperKey: s.path, KeeperValue: s.Text, ZooCfgKey: s.path, Value: s.Text, File: s.File, Line: s.Line}
}

// setKey sets a zoo.cfg key, replacing any earlier value. origin is the Keeper setting that the value derives from, to which
// messages will refer.
func (t *translator) setKey(name, value string, origin setting) {
	e := t.entry(origin)
	e.ZooCfgKey, e.Value = name, value
	t.ZooCfgEntries = append(slices.DeleteFunc(t.ZooCfgEntries, func(earlier Entry) bool { return earlier.ZooCfgKey == name }), e)
}

func (t *translator) warn(e Entry, reason string) {
	t.Diagnostics = append(t.Diagnostics, Diagnostic{e, SeverityWarning, reason})
}
func (t *translator) invalidValue(e Entry, reason string) {
	t.Diagnostics = append(t.Diagnostics, Diagnostic{e, SeverityBadValue, reason})
}
func (t *translator) refuse(e Entry, reason string) {
	t.Diagnostics = append(t.Diagnostics, Diagnostic{e, SeverityRefused, reason})
}
func (t *translator) missingKey(path, reason string) { t.refuse(t.entry(setting{path: path}), reason) }

// parseInt parses an entry's value as an integer from lowest to highest. Otherwise it reports an error and returns false.
func (t *translator) parseInt(e Entry, lowest, highest int, what string) (int, bool) {
	n, err := strconv.Atoi(e.Value)
	if err != nil || n < lowest || n > highest {
		t.invalidValue(e, fmt.Sprintf("want %s, from %d to %d", what, lowest, highest))
		return 0, false
	}
	return n, true
}

// copySetting sets the named zoo.cfg key to the text of the Keeper setting s. It does nothing if the file lacks s.
func (t *translator) copySetting(name string, s setting) {
	if s.exists() {
		t.setKey(name, s.Text, s)
	}
}

// parseBool parses a boolean setting in any of Keeper's spellings. It returns the given default if s is missing or invalid.
func (t *translator) parseBool(s setting, usual bool) bool {
	if !s.exists() {
		return usual
	}
	if n, err := strconv.Atoi(s.Text); err == nil {
		return n != 0
	}
	switch strings.ToLower(s.Text) {
	case "true", "yes", "on":
		return true
	case "false", "no", "off":
		return false
	}
	t.invalidValue(t.entry(s), "want true or false, or 1 or 0")
	return usual
}

// troupeKeys copies the zoo.cfg keys that are written inside the <troupe> element. They override translated values.
func (t *translator) troupeKeys(s setting) {
	s = t.markRead(s)
	if !s.exists() {
		return
	}
	if name, is := strings.CutPrefix(s.path, "troupe."); is && len(s.Children) == 0 {
		if name == "dynamicConfigFile" || name == "ensemble.servers" {
			t.refuse(t.entry(s), "this setting needs a zoo.cfg; in a Keeper configuration, raft_configuration lists the servers")
			return
		}
		name = strings.TrimPrefix(name, "zookeeper.")
		t.copySetting(name, s)
		delete(t.Settings.ListenHosts, name)
	}
	for _, c := range s.Children {
		t.troupeKeys(s.child(c, c.Name))
	}
}

// listValues records all leaf elements below parent in the Translation. An empty section is not a leaf: it sets nothing.
func (t *translator) listValues(parent setting) {
	for _, c := range parent.Children {
		if s := parent.child(c, c.Name); len(c.Children) > 0 {
			t.listValues(s)
		} else if s.path != "troupe" && !slices.Contains(sections, genericPath(s.path)) {
			t.LeafElements = append(t.LeafElements, Value{s.path, c.Text, t.read[c]})
		}
	}
}

// sections are the elements whose unread children are reported individually. Other elements are reported as a whole.
var sections = []string{"keeper_server", keeperServer + "coordination_settings", keeperServer + "raft_configuration",
	keeperServer + "raft_configuration.server",
	keeperServer + "http_control", keeperServer + "http_control.readiness", keeperServer + "availability_zone", keeperServer + "feature_flags",
	"prometheus", "placement", "openSSL", "openSSL.server", "openSSL.client"}

// numberedServer matches the path of an element of raft_configuration that Keeper takes for a server.
var numberedServer = regexp.MustCompile(`^keeper_server\.raft_configuration\.server[^.]*`)

// genericPath replaces a numbered server element in a path, such as "server2", by "server", for look-ups in key tables.
func genericPath(path string) string {
	return numberedServer.ReplaceAllLiteralString(path, keeperServer+"raft_configuration.server")
}

// reportRest warns about, or refuses, every element below parent that the translation has not read.
func (t *translator) reportRest(parent setting) {
	seen := map[string]bool{}
	for _, c := range parent.Children {
		s := parent.child(c, c.Name)
		again := seen[c.Name]
		seen[c.Name] = true
		switch section := slices.Contains(sections, genericPath(s.path)); {
		case section && (!again || t.read[c]):
			t.markRead(s)
			t.reportRest(s)
		case t.read[c]:
		case c.Name == "include": // an unresolved include could contain any key
			t.markRead(s)
		default:
			t.reportUnread(s, again)
		}
	}
}
