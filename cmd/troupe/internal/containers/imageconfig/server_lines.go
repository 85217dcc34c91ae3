package imageconfig

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// bitnamiServer matches a server in Bitnami's ZOO_SERVERS: host:2888:3888, an optional role, and an optional ::ID.
var bitnamiServer = regexp.MustCompile(`^(\S+?:\d+:\d+(?::observer|:participant)?)(?:::(\d+))?$`)

// discoverySettings are the variables and keys of a self-managed ensemble.
var discoverySettings = []setting{
	{key: "ensemble.servers", variables: []string{"TROUPE_ENSEMBLE_SERVERS"}},
	{key: "ensemble.address", variables: []string{"TROUPE_ENSEMBLE_ADDRESS"}},
}

// selfManaged configures a server that discovers its peers and gets its id automatically.
func (s *Setup) selfManaged(v *variables, hostname string) {
	for _, name := range []string{"ZOO_SERVERS", "ZOO_MY_ID", "ZOO_SERVER_ID"} {
		if v.text(name) != "" {
			v.refuse("%s conflicts with TROUPE_ENSEMBLE_SERVERS, which turns on peer discovery and automatic server ids: unset one of them", name)
		}
	}
	s.set(v, discoverySettings)
	size := v.valueOr("TROUPE_ENSEMBLE_SIZE", "1")
	first, err := strconv.Atoi(size)
	if err != nil {
		v.refuse("TROUPE_ENSEMBLE_SIZE is %q; want a number", size)
	}
	if pod, is := podOrdinal(hostname); is && pod >= first && v.get("KUBERNETES_SERVICE_HOST") != "" {
		size = "0" // a pod added after the installation only joins, and never bootstraps
	}
	s.line("ensemble.size", size)
	s.line("clientPort", s.clientPort)
}

// podOrdinal returns the ordinal at the end of a StatefulSet pod's name.
func podOrdinal(hostname string) (int, bool) {
	name, _, _ := strings.Cut(hostname, ".")
	n, err := strconv.Atoi(name[strings.LastIndexByte(name, '-')+1:])
	return n, err == nil && strings.Contains(name, "-")
}

// servers writes the server.N lines and the client port.
func (s *Setup) servers(v *variables, hostname string) {
	s.portVariable = "ZOO_PORT_NUMBER"
	if v.value(s.portVariable) == "" && !strings.Contains(v.get("ZOO_PORT"), "://") { // a service named zoo sets it to a URL
		s.portVariable = "ZOO_PORT" // of the official image for ZooKeeper 3.4
	}
	s.clientPort = v.valueOr(s.portVariable, "2181")
	if port, err := strconv.ParseUint(s.clientPort, 10, 16); err != nil {
		v.refuse("%s is %q; want a port number", s.portVariable, s.clientPort)
	} else if other, err := strconv.ParseUint(v.get("ZOO_PORT"), 10, 16); err == nil && other != port {
		s.warn("ZOO_PORT has no effect: ZOO_PORT_NUMBER takes precedence")
	}
	if v.value("TROUPE_ENSEMBLE_SERVERS") != "" {
		s.selfManaged(v, hostname)
		return
	}
	for _, name := range []string{"TROUPE_ENSEMBLE_SIZE", "TROUPE_ENSEMBLE_ADDRESS"} {
		if v.value(name) != "" {
			v.refuse("%s needs TROUPE_ENSEMBLE_SERVERS, which turns on peer discovery: set both variables, or neither", name)
		}
	}
	list := s.serverLines(v, v.text("ZOO_SERVERS"))
	s.lines = append(s.lines, list...)
	if extra := v.get(extraKeyPrefix + "EXTRA"); !strings.Contains(strings.Join(list, " "), ";") && !strings.Contains(extra, "lientPort=") {
		s.line("clientPort", s.clientPort)
	}
}

// checkClientPort warns if the server listens at another port than a variable asks for.
func (s *Setup) checkClientPort(v *variables) {
	port := strconv.Itoa(s.Config.ClientPort)
	if !s.keepsZooCfg && v.value(s.portVariable) != "" && s.Config.ClientPort != 0 && port != s.clientPort {
		s.warn("%s has no effect: ZOO_SERVERS or another variable sets the client port %s", s.portVariable, port)
	}
}

// serverLines converts ZOO_SERVERS to server.N lines.
func (s *Setup) serverLines(v *variables, written string) []string {
	switch {
	case strings.HasPrefix(written, "server."), strings.Contains(written, "="):
		return strings.Fields(written)
	case written == "" && s.BitnamiLayout:
		return nil
	case written == "":
		return []string{"server.1=localhost:2888:3888;" + s.clientPort}
	}
	var list []string
	numbered := strings.Contains(written, "::")
	all := v.list("ZOO_SERVERS")
	for i, one := range all {
		m := bitnamiServer.FindStringSubmatch(one)
		if m == nil || numbered != (m[2] != "") {
			v.refuse("ZOO_SERVERS: %q is not a valid server entry; "+
				"write all entries in the same form: host:2888:3888, host:2888:3888::ID or server.N=host:2888:3888;2181", one)
			continue
		}
		number := m[2]
		if !numbered {
			number = fmt.Sprint(i + 1)
		}
		list = append(list, fmt.Sprintf("server.%s=%s;%s", number, m[1], s.clientPort))
	}
	if len(all) == 1 {
		return nil // a standalone server, as in Bitnami's image
	}
	return list
}
