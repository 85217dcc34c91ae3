package main

import (
	"bytes"
	"errors"
	"strings"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
)

// splitByTLS divides the results of one run into those of the plaintext targets and those of the TLS targets. The second
// file looks as if it had been measured with --tls and --quorum-tls.
func splitByTLS(text []byte) (plaintext, withTLS []byte, _ error) {
	plaintext, plaintextErr := keepTargets(text, false)
	withTLS, tlsErr := keepTargets(text, true)
	return plaintext, withTLS, errors.Join(plaintextErr, tlsErr)
}

func keepTargets(text []byte, wantTLS bool) ([]byte, error) {
	r, err := report.ReadJSON[load.Report](bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	r.Settings.TLS = wantTLS
	r.Settings.QuorumTLS = wantTLS
	for i, row := range r.Rows {
		r.Rows[i].Targets = nil
		for _, t := range row.Targets {
			var isTLS bool
			if t.Target, isTLS = strings.CutSuffix(t.Target, runner.TLSSuffix); isTLS == wantTLS {
				r.Rows[i].Targets = append(r.Rows[i].Targets, t)
			}
		}
	}
	var kept bytes.Buffer
	err = report.WriteJSON(&kept, r)
	return kept.Bytes(), err
}
