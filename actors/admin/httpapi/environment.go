package httpapi

import (
	"os"
	"runtime"
	"strconv"

	"troupe/actors/admin/monitor"
	"troupe/actors/state"
)

func (s *commandService) configuration(_ *commandRequest, o *orderedObject) {
	c := s.o.Info.ReportedConfig()
	o.put("client_port", c.ClientPort)
	o.put("data_dir", c.StateDir())
	o.put("data_log_dir", c.LogDir())
	o.put("tick_time", c.TickTime.Milliseconds())
	o.put("max_client_cnxns", c.MaxClientCnxns)
	o.put("min_session_timeout", c.MinSessionTimeout.Milliseconds())
	o.put("max_session_timeout", c.MaxSessionTimeout.Milliseconds())
	o.put("server_id", int64(c.ReportedID()))
	o.put("client_port_listen_backlog", c.ClientPortListenBacklog)
}

func (s *commandService) dirs(_ *commandRequest, o *orderedObject) {
	h := s.o.Info.Host()
	o.put("datadir_size", h.DataDirSize)
	o.put("logdir_size", h.LogDirSize)
}

func (s *commandService) environment(_ *commandRequest, o *orderedObject) {
	for _, v := range s.o.Info.Environment() {
		o.put(v.Name, v.Value)
	}
}

func (s *commandService) isReadOnly(_ *commandRequest, o *orderedObject) {
	o.put("read_only", s.o.Info.Mode() == state.RoleReadOnly)
}

// initialConfiguration shows the public settings of a standalone server. For a member of an ensemble it shows null, as
// ZooKeeper does.
func (s *commandService) initialConfiguration(_ *commandRequest, o *orderedObject) {
	if s.o.Info.Config.Ensemble() || s.o.RedactedConfig == "" {
		o.put("initial_configuration", nil)
		return
	}
	o.put("initial_configuration", publicSettings(s.o.RedactedConfig, s.o.Info.Config.Keeper.File))
}

// systemProperties shows those of Java's system properties that have an equivalent here.
func (s *commandService) systemProperties(_ *commandRequest, o *orderedObject) {
	h, c := s.o.Info.Host(), s.o.Info.Config
	for _, v := range []monitor.EnvVariable{
		{Name: "file.separator", Value: string(os.PathSeparator)},
		{Name: "go.version", Value: runtime.Version()},
		{Name: "java.io.tmpdir", Value: h.TempDir},
		{Name: "line.separator", Value: "\n"},
		{Name: "os.arch", Value: runtime.GOARCH},
		{Name: "os.name", Value: h.OS},
		{Name: "os.version", Value: h.OSVersion},
		{Name: "path.separator", Value: string(os.PathListSeparator)},
		{Name: "user.dir", Value: h.WorkingDir},
		{Name: "user.home", Value: h.HomeDir},
		{Name: "user.name", Value: h.User},
		{Name: "zookeeper.admin.serverPort", Value: strconv.Itoa(c.Admin.Port)},
	} {
		o.put(v.Name, v.Value)
	}
}
