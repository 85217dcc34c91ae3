package imageconfig

import (
	"regexp"
	"slices"
	"strings"

	"troupe/actors/config"
)

// knownVariables lists the ZOO_* environment variables that Read recognizes. Other ZOO_* variables cause a warning.
var knownVariables = append(variablesOf(leadingSettings, trailingSettings, discoverySettings), strings.Fields(`
	ZOO_SERVERS ZOO_MY_ID ZOO_SERVER_ID ZOO_PORT_NUMBER ZOO_PORT
	ZOO_DATA_DIR ZOO_DATA_LOG_DIR ZOO_LOG_DIR ZOO_CONF_DIR ZOO_LOG_FILE
	ZOO_ENABLE_PROMETHEUS_METRICS ZOO_PROMETHEUS_METRICS_PORT_NUMBER
	ZOO_TLS_PORT_NUMBER ZOO_TLS_CLIENT_ENABLE ZOO_TLS_CLIENT_AUTH ZOO_TLS_QUORUM_ENABLE ZOO_TLS_QUORUM_CLIENT_AUTH
	ZOO_TLS_CLIENT_KEYSTORE_TYPE ZOO_TLS_CLIENT_KEYSTORE_PASSWORD ZOO_TLS_CLIENT_TRUSTSTORE_TYPE ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD
	ZOO_TLS_QUORUM_KEYSTORE_TYPE ZOO_TLS_QUORUM_KEYSTORE_PASSWORD ZOO_TLS_QUORUM_TRUSTSTORE_TYPE ZOO_TLS_QUORUM_TRUSTSTORE_PASSWORD
	ZOO_TLS_CLIENT_KEYSTORE ZOO_TLS_CLIENT_TRUSTSTORE ZOO_TLS_QUORUM_KEYSTORE ZOO_TLS_QUORUM_TRUSTSTORE
	ZOO_ENABLE_AUTH ZOO_SERVER_USERS ZOO_SERVER_PASSWORDS ZOO_CLIENT_USER ZOO_CLIENT_PASSWORD
	ZOO_ENABLE_QUORUM_AUTH ZOO_QUORUM_LEARNER_USER ZOO_QUORUM_LEARNER_PASSWORD ZOO_QUORUM_SERVER_USERS ZOO_QUORUM_SERVER_PASSWORDS
	ZOO_HEAP_SIZE ZOO_LOG_LEVEL ZOO_HC_TIMEOUT
	ZOO_CONFIG_LINES ZOO_SERVER_OLD_USERS ZOO_SERVER_OLD_PASSWORDS`)...)

func variablesOf(lists ...[]setting) (names []string) {
	for _, list := range lists {
		for _, one := range list {
			names = append(names, one.variables...)
		}
	}
	return names
}

// serviceVariablePattern matches the variables that Kubernetes and Docker's links inject for each service. A service named
// zoo or zookeeper yields variables that must not cause a warning.
var serviceVariablePattern = regexp.MustCompile(`^\w+(_SERVICE_(HOST|PORT)(_\w+)?=|_PORT_\d+_(TCP|UDP|SCTP)(_\w+)?=|_PORT=\w+://)`)

// processVariables take effect even with a zoo.cfg that the user provides.
var processVariables = strings.Fields(`ZOO_MY_ID ZOO_SERVER_ID ZOO_DATA_DIR ZOO_LOG_DIR ZOO_CONF_DIR ZOO_LOG_FILE ZOO_LOG_LEVEL ZOO_HC_TIMEOUT
	ZOO_HEAP_SIZE ZOO_DATADIR_AUTOCREATE_DISABLE
	ZOO_ENABLE_AUTH ZOO_SERVER_USERS ZOO_SERVER_PASSWORDS ZOO_CLIENT_USER ZOO_CLIENT_PASSWORD ZOO_SERVER_OLD_USERS ZOO_SERVER_OLD_PASSWORDS`)

// restrictingVariables are those without which the server may admit more clients, peers or callers than its operator wants.
var restrictingVariables = strings.Fields(`ZOO_ENABLE_AUTH ZOO_ENABLE_QUORUM_AUTH ZOO_TLS_CLIENT_ENABLE ZOO_TLS_CLIENT_AUTH ZOO_TLS_QUORUM_ENABLE
	ZOO_ADMINSERVER_ENABLED ZOO_ENABLE_ADMIN_SERVER ZOO_ADMIN_SERVER_ADDRESS ZOO_ADMIN_SUPER_USERS_ONLY ZOO_4LW_COMMANDS_WHITELIST TROUPE_QUORUM_SECRET`)

// warnIneffective warns about the variables that are meant for a ZooKeeper server, but have no effect. It refuses the
// misspellings of those that restrict access.
func (s *Setup) warnIneffective(v *variables, environment []string) {
	var otherImages, overridden []string
	for _, pair := range environment {
		name, value, _ := strings.Cut(pair, "=")
		isKnown := slices.Contains(knownVariables, strings.TrimSuffix(name, "_FILE")) || slices.Contains(knownVariables, name) ||
			strings.HasPrefix(name, extraKeyPrefix)
		meant := config.Suggest(name, restrictingVariables)
		switch {
		case value == "", serviceVariablePattern.MatchString(pair), slices.Contains(processVariables, strings.TrimSuffix(name, "_FILE")), name == "ZOO_LOG_FILE":
		case isKnown:
			overridden = append(overridden, name)
		case meant != "" && v.get(meant) != value:
			v.refuse("%s is unknown; did you mean %s? That variable restricts access, so correct or remove this one", name, meant)
		case name == "ZOO_LOG4J_PROP":
			s.warn("%s has no effect: set ZOO_LOG_LEVEL", name)
		case name == "JMXPORT":
			s.warn("%s has no effect: there is no JVM to monitor; use mntr or the Prometheus metrics", name)
		case strings.HasPrefix(name, "ZOO_"):
			s.warn("%s has no effect: 'troupe help docker' lists the variables of this image", name)
		case strings.HasPrefix(name, "ZOOKEEPER_"):
			otherImages = append(otherImages, name)
		}
	}
	if len(otherImages) > 0 {
		s.warn("no effect: %s. This image reads the ZOO_* variables that 'troupe help docker' lists", strings.Join(otherImages, ", "))
	}
	if s.ignoresVariables && len(overridden) > 0 {
		s.warn("%s exists already, so it does not get the settings of %s", s.ConfigPath, strings.Join(overridden, ", "))
	}
}
