package config

import (
	"fmt"
	"slices"
	"strings"

	"troupe/actors/config/keeper"
	"troupe/wire/properties"
)

// FileSetting is a setting as it is written in a zoo.cfg or in a Keeper configuration.
type FileSetting struct {
	Key       string // as in the file, without the prefix "zookeeper."
	ZooCfgKey string // the zoo.cfg key that it sets; "" if there is none
	Text      string
}

// ReadFileSettings returns the settings in a configuration file. For a Keeper configuration, it leaves out the elements
// without an effect, and joins the values of elements with the same path.
func ReadFileSettings(path string) (values []FileSetting, err error) {
	text, err := readFile(path)
	if err != nil {
		return nil, err
	}
	if !keeper.IsConfigFile(path, text) {
		for _, p := range properties.Parse(text) {
			key := strings.TrimPrefix(p.Key, "zookeeper.")
			values = append(values, FileSetting{key, key, p.Value})
		}
		return values, nil
	}
	t, err := translateKeeper(path)
	if err != nil {
		return nil, err
	}
	names := make(map[string]string)
	for _, e := range t.ZooCfgEntries {
		names[e.KeeperKey] = e.ZooCfgKey
	}
	for _, v := range t.LeafElements {
		switch i := slices.IndexFunc(values, func(f FileSetting) bool { return f.Key == v.Path }); {
		case !v.Translated:
		case i >= 0:
			values[i].Text += "\n" + v.Text
		default:
			values = append(values, FileSetting{v.Path, names[v.Path], v.Text})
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
	for _, v := range t.LeafElements {
		key, ownKey := strings.CutPrefix(v.Path, "troupe.")
		if !v.Translated && !strings.HasPrefix(v.Path, "keeper_server.coordination_settings.") || mentionsSecret(key) && !ownKey ||
			ownKey && isSecret(key, v.Text) {
			v.Text = "<hidden>"
		}
		fmt.Fprintf(&b, "%s=%s\n", v.Path, strings.Join(strings.Fields(v.Text), " "))
	}
	return b.String(), nil
}
