package keeperfile

import (
	"errors"
	"io/fs"
	"path/filepath"
	"testing"
)

func TestRead_ResolvesInclFromMetrikaByDefault(t *testing.T) {
	const metrika, incl = "/etc/metrika.xml", `<port incl="p"/>`
	for name, c := range map[string]struct {
		config     string
		metrikaErr error
		want       string // the port, or "" if it is unresolved
		wantErr    error
	}{
		"without include_from":          {config: incl, want: "1"},
		"include_from takes precedence": {config: incl + "<include_from>/other.xml</include_from>", want: "2"},
		"the file is missing":           {config: incl, metrikaErr: fs.ErrNotExist},
		"the file is unreadable":        {config: incl, metrikaErr: fs.ErrPermission, wantErr: fs.ErrPermission},
		"unreadable, but not needed":    {config: "<port>3</port>", metrikaErr: fs.ErrPermission, want: "3"},
	} {
		path := filepath.Join(t.TempDir(), "keeper.xml")
		files := map[string]string{path: "<clickhouse>" + c.config + "</clickhouse>", metrika: "<yandex><p>1</p></yandex>",
			"/other.xml": "<clickhouse><p>2</p></clickhouse>"}
		root, err := Read(path, func(path string) (string, error) {
			if path == metrika && c.metrikaErr != nil {
				return "", c.metrikaErr
			}
			return files[path], nil
		})
		if !errors.Is(err, c.wantErr) {
			t.Errorf("%s: error = %v, want %v", name, err, c.wantErr)
		}
		if err != nil {
			continue
		}
		if port := root.Find("port"); port.Text != c.want || (port.UnresolvedReason != "") != (c.want == "") {
			t.Errorf("%s: port = %q (unresolved: %q), want %q", name, port.Text, port.UnresolvedReason, c.want)
		}
	}
}
