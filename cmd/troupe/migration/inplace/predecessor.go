package inplace

import "troupe/actors/ensemble/apache"

// Predecessor is the ZooKeeper server that a machine was prepared from.
type Predecessor struct {
	Config      string // its zoo.cfg; "" if the machine is not prepared
	Unit        string // its systemd service, without the suffix; "" if it is not known
	Preparation apache.Preparation
}

// PredecessorOf returns what Prepare has recorded for Troupe's zoo.cfg.
func PredecessorOf(configPath string) (Predecessor, error) {
	if configPath == "" {
		return Predecessor{}, nil
	}
	r, err := loadRecord(configPath)
	if r == nil {
		return Predecessor{}, err
	}
	return Predecessor{Config: r.OldConfig, Unit: r.OldUnit, Preparation: r.Preparation}, nil
}
