package inplace

import (
	"fmt"
	"io"

	"troupe/actors/ensemble/apache"
)

// Predecessor is the ZooKeeper server that a machine was prepared from.
type Predecessor struct {
	Config      string // its zoo.cfg; "" if the machine is not prepared
	Unit        string // its systemd service, without the suffix; "" if it is not known
	Preparation apache.Preparation
	Original    *Original // nil unless the migration is offline
}

// IsLive reports whether the machine was prepared for a live migration.
func (p Predecessor) IsLive() bool { return p.Config != "" && p.Original == nil }

// PredecessorOf returns what has been recorded for Troupe's zoo.cfg.
func PredecessorOf(configPath string) (Predecessor, error) {
	if configPath == "" {
		return Predecessor{}, nil
	}
	r, err := loadRecord(configPath)
	if r == nil {
		return Predecessor{}, err
	}
	p := Predecessor{Config: r.OldConfig, Unit: r.OldUnit, Preparation: r.Preparation}
	if r.Offline != nil {
		p.Original = &r.Offline.Original
	}
	return p, nil
}

func (r *record) printPredecessor(out io.Writer) {
	unit := "No systemd unit of it was found"
	if r.OldUnit != "" {
		unit = "Its unit is " + r.OldUnit + ".service"
	}
	fmt.Fprintf(out, "The ZooKeeper of %s has its data in %s. %s.\n", shown(r.OldConfig), shown(r.Offline.Dirs...), unit)
}
