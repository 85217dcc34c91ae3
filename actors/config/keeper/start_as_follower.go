package keeper

// startAsFollower translates start_as_follower. Only this server's own entry of raft_configuration has an effect here.
func (t *translator) startAsFollower(server setting, own bool) {
	if s := t.readChild(server, "start_as_follower"); t.parseBool(s, false) && own {
		t.setKey("startAsFollower", "true", s)
	}
}
