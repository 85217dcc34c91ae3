package imageconfig

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestRead_LooksForDataOnlyAtThePathsOfKnownImages(t *testing.T) {
	const chosen, known = "ZOO_DATA_DIR=/srv/zk", "/var/lib/zookeeper"
	const inKnown, inData = known + "/troupe/state ", "/data/troupe/state /data/troupe/log "
	for name, c := range map[string]struct {
		volumes                      volumes
		variables, readOnly, refusal string
	}{
		"a project's data":              {volumes: volumes{"/project/troupe-data/troupe/state", "/project"}, readOnly: "/project"},
		"those beside named volumes":    {volumes: volumes{"/project/version-2/snapshot.0", "/project /data /datalog"}},
		"a directory is chosen":         {volumes: volumes{inKnown, "/srv/zk " + known}, variables: chosen, refusal: "set ZOO_DATA_DIR=" + known},
		"the user wants an empty start": {volumes: volumes{inKnown + "/srv/zk/troupe", "/srv/zk " + known}, variables: chosen},
		"the server's own log":          {volumes: volumes{known + "/version-2/log.1", "/srv/zk " + known}, variables: chosen + " ZOO_DATA_LOG_DIR=" + known},
		"the server has data":           {volumes: volumes{inKnown + inData, "/data " + known}},
		"those are in no named volume":  {volumes: volumes{inKnown + inData, known}, refusal: "do not mount their volume"},
		"a copy of a read-only volume":  {volumes: volumes{inKnown + inData, known}, readOnly: known},
		"a read-only volume, no copy":   {volumes: volumes{inKnown, known}, readOnly: known, refusal: "set ZOO_DATA_DIR=" + known},
	} {
		e := c.volumes.environment("host", strings.Fields(c.variables))
		e.IsReadOnly = func(dir string) bool { return dir == c.readOnly }
		s, err := Read(e)
		if (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s: error = %v, want %q", name, err, c.refusal)
		} else if err == nil {
			wantWarning(t, s, name, "")
		}
	}
}

func TestRead_HasOneRemedyForConfluentsVolumes(t *testing.T) {
	setting := regexp.MustCompile(`ZOO_DATA(_LOG)?_DIR=[\w/]+`)
	want := []string{"ZOO_DATA_DIR=" + confluentData, "ZOO_DATA_LOG_DIR=" + confluentLog}
	for _, files := range []string{"version-2/snapshot.0 version-2/log.1", "troupe/state troupe/log"} {
		snapshot, log, _ := strings.Cut(files, " ")
		for _, named := range []string{"/var/lib/zookeeper", confluentData + " " + confluentLog, "/var/lib/zookeeper /data /datalog"} {
			for _, variable := range []string{"", "ZOO_DATA_DIR=/var/lib/zookeeper/new", "ALLOW_ANONYMOUS_LOGIN=yes"} {
				v := volumes{confluentData + "/" + snapshot + " " + confluentLog + "/" + log, named}
				_, err := v.read(variable)
				if err == nil || !slices.Equal(setting.FindAllString(err.Error(), -1), want) {
					t.Errorf("%v with %q: error = %v, want only %q", v, variable, err, want)
				}
				if s, err := v.read(append([]string{variable}, want...)...); err != nil || s.Config.DataDir != confluentData || s.Config.DataLogDir != confluentLog {
					t.Errorf("%v with %q: the remedy gives %v, want both directories in use", v, variable, err)
				}
			}
		}
	}
}
