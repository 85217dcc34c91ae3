package container

import (
	"regexp"
	"slices"
	"strings"
)

// knownVariables lists the ZOO_* environment variables that Read recognizes. Other ZOO_* variables cause a warning.
var knownVariables = append(variablesOf(leadingSettings, trailingSettings), strings.Fields(`
	ZOO_SERVERS ZOO_MY_ID ZOO_SERVER_ID ZOO_PORT_NUMBER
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

// serviceVariablePattern matches the variables that Kubernetes injects for each Service. A Service named zoo-… yields ZOO_* variables,
// which must not cause a warning.
var serviceVariablePattern = regexp.MustCompile(`_SERVICE_(HOST|PORT)(_\w+)?$|_PORT(_\d+_(TCP|UDP|SCTP)(_\w+)?)?$`)

// warnUnknown warns about ZOO_ variables that neither ZooKeeper image defines.
func (s *Setup) warnUnknown(environment []string) {
	for _, pair := range environment {
		name, _, _ := strings.Cut(pair, "=")
		if !strings.HasPrefix(name, "ZOO_") || strings.HasPrefix(name, extraKeyPrefix) || serviceVariablePattern.MatchString(name) {
			continue
		}
		if !slices.Contains(knownVariables, strings.TrimSuffix(name, "_FILE")) {
			s.Warnings = append(s.Warnings, name+" has no effect: neither ZooKeeper's official image nor Bitnami's defines this variable")
		}
	}
}
