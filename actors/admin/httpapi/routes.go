package httpapi

import (
	"maps"
	"slices"

	"troupe/actors/admin/access"
)

// Routes lists the admin commands and the console's backend routes from the tables that serve them, each as a method
// and a path. The access matrix in the manual is made from it.
func (s *Server) Routes() []string {
	var routes []string
	for _, c := range commands {
		routes = append(routes, c.method()+" "+s.o.Info.Config.Admin.CommandURL+"/"+c.name)
	}
	return append(routes, slices.Sorted(maps.Keys(s.consoleAPI.routes(access.Caller{})))...)
}
