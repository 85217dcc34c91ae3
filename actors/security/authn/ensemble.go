package authn

import (
	"slices"

	"troupe/wire"
)

// ensembleScheme is the scheme by which a client verifies that it has reached the intended ensemble. It grants no identity.
type ensembleScheme struct{ rejectAllScheme }

func (ensembleScheme) Authenticate(s *Settings, name []byte) ([]wire.ID, Outcome) {
	switch {
	case !s.EnsembleSchemeEnabled && len(s.EnsembleNames) == 0:
		return nil, Failed
	case len(name) == 0 || len(s.EnsembleNames) == 0 || slices.Contains(s.EnsembleNames, string(name)):
		return nil, Authenticated
	}
	return nil, Disconnect
}
