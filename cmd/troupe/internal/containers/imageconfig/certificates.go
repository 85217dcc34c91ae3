package imageconfig

import "strings"

// configureTLS configures TLS from the ZOO_TLS_CLIENT_* or ZOO_TLS_QUORUM_* variables. side is "CLIENT" or "QUORUM", and
// prefix begins the zoo.cfg keys for the key and trust stores.
func (s *Setup) configureTLS(v *variables, side, prefix string) {
	name := "ZOO_TLS_" + side + "_"
	if !v.enabled(name + "ENABLE") {
		return
	}
	if side == "CLIENT" {
		s.line("secureClientPort", v.valueOr("ZOO_TLS_PORT_NUMBER", "3181"))
		s.line(prefix+"clientAuth", v.valueOr(name+"AUTH", "need"))
	} else {
		s.line("sslQuorum", "true") // ZOO_TLS_QUORUM_CLIENT_AUTH needs no zoo.cfg setting, because peers always present certificates
	}
	for variable, key := range map[string]string{"KEYSTORE": "keyStore", "TRUSTSTORE": "trustStore"} {
		file := v.get(name + variable + "_FILE")
		if file == "" {
			if variable == "KEYSTORE" {
				v.refuse("TLS is enabled by %sENABLE, but %s%s_FILE is not set: set it to the path of the keystore", name, name, variable)
			}
			continue
		}
		s.line(prefix+key+".location", file)
		if kind := v.value(name + variable + "_TYPE"); kind != "" {
			s.line(prefix+key+".type", kind)
		}
		if password := v.value(name + variable + "_PASSWORD"); password != "" {
			s.line(prefix+key+".passwordPath", s.file(strings.ToLower(side+"-"+variable), password))
		}
	}
}
