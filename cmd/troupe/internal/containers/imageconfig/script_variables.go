package imageconfig

import (
	"cmp"
	"net/url"
	"strings"
)

// DefaultsVariable lists the variables that the image, and not the user, has set for a script, with their values.
//
// The official image declares its defaults as ENV. Here ZOO_DATA_DIR=/data would then hide a volume at /bitnami, or could
// not be told from a user who chooses /data. So only scripts get the defaults, and the entry point takes them back.
const DefaultsVariable = "TROUPE_DEFAULTS"

// ScriptVariables returns the variables to add to a script's environment: those of the official image that the user has
// not set, and the key store passwords that the scripts of Bitnami's chart expect.
//
// The values do not depend on an existing zoo.cfg. A script that writes dataDir=$ZOO_DATA_DIR/zk would otherwise move its
// data directory at every restart.
func ScriptVariables(e Environment) map[string]string {
	v := newVariables(e.Variables) // a start reports invalid variables, unless the script corrects them
	s := newSetup(v, e)
	s.generate(v, e)
	values := map[string]string{"ZOO_CONF_DIR": s.ConfDir, "ZOO_LOG_DIR": s.ServerLogDir,
		"ZOO_DATA_DIR": s.generatedDataDir, "ZOO_DATA_LOG_DIR": cmp.Or(s.generatedLogDir, s.generatedDataDir)}
	for _, one := range leadingSettings {
		values[one.variables[0]] = cmp.Or(s.valueOf(v, one), one.noOpValue)
	}
	defaults := url.Values{}
	for name, value := range values {
		if v.get(name) != "" || value == "" {
			delete(values, name)
		} else {
			defaults.Set(name, value)
		}
	}
	values[DefaultsVariable] = strings.ReplaceAll(defaults.Encode(), "&", ",") // scripts save the output of env, and source it
	for _, pair := range e.Variables {
		name, _, _ := strings.Cut(pair, "=")
		name, inFile := strings.CutSuffix(name, "_FILE")
		if inFile && strings.HasPrefix(name, "ZOO_TLS_") && strings.HasSuffix(name, "_PASSWORD") && v.get(name) == "" {
			values[name] = v.text(name)
		}
	}
	return values
}

// UnchangedDefaults returns the variables of ScriptVariables that a script has left as they were.
func UnchangedDefaults(environment []string) map[string]string {
	v, unchanged := newVariables(environment), map[string]string{}
	defaults, _ := url.ParseQuery(strings.ReplaceAll(v.get(DefaultsVariable), ",", "&")) // an invalid entry names no default
	for name := range defaults {
		if v.get(name) == defaults.Get(name) {
			unchanged[name] = v.get(name)
		}
	}
	return unchanged
}
