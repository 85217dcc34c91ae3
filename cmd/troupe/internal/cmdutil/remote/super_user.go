package remote

import (
	"net/http"
	"strings"

	"troupe/actors/admin/adminapi"
)

var superUserFlags = map[string]string{"sasl": "--auth sasl:USER", "digest": "--auth digest:USER", "x509": "--tls-cert FILE"}

// UnknownSuperUser is the advice of SuperUserAdvice for a server whose configuration is not known.
const UnknownSuperUser = "authenticate as the super user in the servers' zoo.cfg: with --auth sasl:USER for superUser, " +
	"--auth digest:USER for superDigest, or --tls-cert FILE for X509AuthenticationProvider.superUser"

// SuperUserAdvice says how to authenticate as a super user of a server that has some in these schemes.
func SuperUserAdvice(schemes []string) string {
	var flags []string
	for _, scheme := range schemes {
		if flag, known := superUserFlags[scheme]; known {
			flags = append(flags, flag)
		}
	}
	if len(flags) == 0 {
		return "configure a super user, since the server has none ('troupe help authentication')"
	}
	return "authenticate as a super user, with " + strings.Join(flags, " or ")
}

// AdviceForRefusal is SuperUserAdvice for the server that has sent a refusal.
func AdviceForRefusal(r *http.Response) string {
	schemes := r.Header.Values(adminapi.SuperUserHeader)
	if len(schemes) == 0 {
		return UnknownSuperUser
	}
	return SuperUserAdvice(strings.Fields(schemes[0]))
}
