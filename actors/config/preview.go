package config

import (
	"path/filepath"

	"troupe/wire/properties"
)

// Preview is what a server would make of a configuration whose files are not all written yet. Its Config is as partial as
// that of LoadPartial.
type Preview struct {
	Config
	MyIDProblem       string // why the server would refuse its id, or the lack of one; "" if it would not
	HasInvalidServers bool   // a server.N line is invalid, so Servers is incomplete
	NamesJAASFile     bool
	JAASFile          string
}

// LoadPreview reads the configuration at path. If text is not "", it stands in for the content of that file. myID stands
// in for a missing myid file.
func LoadPreview(path, text, myID string) (*Preview, error) {
	t := properties.Text{Content: text}.NormalizeSpaces()
	if text == "" {
		var err error
		if t, err = readFile(path); err != nil {
			return nil, err
		}
	}
	p, err := openText(path, t, nil, myID)
	if err != nil {
		return nil, err
	}
	c, err := p.finishPartial()
	if err == nil {
		c.DataLogDir, err = filepath.Abs(c.DataLogDir)
	}
	if err != nil {
		return nil, err
	}
	preview := &Preview{Config: c, HasInvalidServers: p.rejected[anyServerKey]}
	_, preview.NamesJAASFile = p.entries[jaasKey]
	preview.JAASFile = p.entries[jaasKey].value
	for _, problem := range p.problems {
		if problem.Key == "myid" {
			preview.MyIDProblem = problem.Reason
		}
	}
	return preview, nil
}
