package target

import (
	"os"
	"path/filepath"
	"testing"
)

func TestConfigFile_UsesDefaultsWithoutZooCfg(t *testing.T) {
	t.Chdir(t.TempDir())
	cfg, _, err := new(ConfigFile).Load()
	if err != nil {
		t.Fatal(err)
	}
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	if want := filepath.Join(here, "troupe-data"); cfg.DataDir != want || cfg.DataLogDir != want ||
		cfg.ClientAddress != "127.0.0.1" || cfg.ClientPort != 2181 {
		t.Errorf("configuration = %+v, want the defaults: ./troupe-data and 127.0.0.1:2181", cfg)
	}
}
