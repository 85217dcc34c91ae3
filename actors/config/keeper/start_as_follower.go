package keeper

// startAsFollower translates start_as_follower. Only this server's own entry of raft_configuration has an effect here.
func (t *translator) startAsFollower(server setting, own bool) {
	if s := t.below(server, "start_as_follower"); t.boolean(s, false) && own {
		t.put("startAsFollower", "true", s)
	}
}
