package config

import (
	"fmt"
	"slices"
	"strings"

	"troupe/actors/config/keeper"
	"troupe/actors/properties"
)

// FileValue is a setting as it is written in a zoo.cfg or in a Keeper configuration.
type FileValue struct {
	Key  string // as in the file, without the prefix "zookeeper."
	Name string // the zoo.cfg key that it sets; "" if there is none
	Text string
}

// FileValues returns the settings in a configuration file. For a Keeper configuration, it leaves out the elements
// without an effect, and joins the values of elements with the same path.
func FileValues(path string) (values []FileValue, err error) {
	text, err := readFile(path)
	if err != nil {
		return nil, err
	}
	if !keeper.IsConfigFile(path, text) {
		for _, p := range properties.Parse(text) {
			key := strings.TrimPrefix(p.Key, "zookeeper.")
			values = append(values, FileValue{key, key, p.Value})
		}
		return values, nil
	}
	t, err := translateKeeper(path)
	if err != nil {
		return nil, err
	}
	names := make(map[string]string)
	for _, e := range t.Entries {
		names[e.KeeperKey] = e.ZooCfgKey
	}
	for _, v := range t.Values {
		switch i := slices.IndexFunc(values, func(f FileValue) bool { return f.Key == v.Path }); {
		case !v.Used:
		case i >= 0:
			values[i].Text += "\n" + v.Text
		default:
			values = append(values, FileValue{v.Path, names[v.Path], v.Text})
		}
	}
	return values, nil
}

// redactedKeeperValues returns the settings of a Keeper configuration with secrets hidden. The file may also configure
// a ClickHouse server, with credentials under any name, so the values of unused elements are hidden, too.
func redactedKeeperValues(path string) (string, error) {
	t, err := translateKeeper(path)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	for _, v := range t.Values {
		key, ownKey := strings.CutPrefix(v.Path, "troupe.")
		if !v.Used && !strings.HasPrefix(v.Path, "keeper_server.coordination_settings.") || mentionsSecret(key) && !ownKey || ownKey && isSecret(key, v.Text) {
			v.Text = "<hidden>"
		}
		fmt.Fprintf(&b, "%s=%s\n", v.Path, strings.Join(strings.Fields(v.Text), " "))
	}
	return b.String(), nil
}
