package authn

import "troupe/wire"

// UserNames returns scheme:name for each identity except the address, to be shown to operators.
func UserNames(ids []wire.ID) []string {
	var names []string
	for _, id := range ids {
		if id.Scheme != "ip" && id.ID != "" {
			names = append(names, id.Scheme+":"+UserName(id))
		}
	}
	return names
}

// IsKnownScheme reports whether a scheme exists.
func IsKnownScheme(name string) bool { return schemes[name] != nil }
