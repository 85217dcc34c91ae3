package httpapi

import (
	"net/http"

	"troupe/actors/admin/adminapi"
	"troupe/wire"
)

// actors shows this server's supervision tree and its latest failures. It asks no actor and no other server, since it is
// needed most when they do not answer.
func (s *commandService) actors(q *commandRequest) (*adminapi.Actors, error) {
	registry := s.o.Info.ActorRegistry()
	if registry == nil {
		return nil, refusal(http.StatusServiceUnavailable, "the server has not started its actors yet")
	}
	peers := []wire.ServerID{}
	for _, m := range s.o.Info.ActiveConfig().Servers {
		if m.ID != s.ownID() && s.o.Info.Config.Ensemble() {
			peers = append(peers, m.ID)
		}
	}
	return &adminapi.Actors{Server: s.ownID(), Mode: s.o.Info.Mode(), Peers: peers, View: registry.View()}, nil
}
