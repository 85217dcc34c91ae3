package apache

import (
	"path/filepath"
	"slices"

	"troupe/actors/config"
)

// admissionFileName holds the last result of a check of the old client ports. The operator closes those ports before the
// cutover, so a server that restarts afterwards cannot find it out again.
const admissionFileName = "troupe_takeover.admission"

// admissionRecord is a result, and the settings for which it holds.
type admissionRecord struct {
	Follow []string   `json:"follow"`
	Client testClient `json:"client"`
	Result admission  `json:"result"`
}

func saveAdmission(c *config.Config, result admission) error {
	weakest, _ := weakestClient(c)
	return writeJSONFile(filepath.Join(c.DataDir, admissionFileName), admissionRecord{Follow: c.Follow, Client: weakest, Result: result})
}

// loadAdmission returns nil unless a result is recorded for the present settings.
func loadAdmission(o MigrationOptions) *admission {
	weakest, isNeeded := weakestClient(o.Config)
	if !isNeeded || len(o.Config.Follow) == 0 {
		return nil
	}
	var r admissionRecord
	found, err := readJSONFile(filepath.Join(o.Config.DataDir, admissionFileName), &r)
	if err != nil {
		o.Log.Warn().Str("code", "takeover_admission_unrecorded").Err(err).Msg("cannot read which clients the old servers have admitted; checking again")
		return nil
	}
	if !found || r.Client != weakest || !slices.Equal(r.Follow, o.Config.Follow) {
		return nil
	}
	return &r.Result
}
