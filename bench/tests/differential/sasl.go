package differential

import (
	"encoding/hex"
	"fmt"
	"strings"

	"troupe/actors/security/sasl"
	"troupe/wire"
)

// sasl authenticates with a user and a password. The result is one line, since the tokens differ each time.
func (s *Target) sasl(step *ScriptStep) ([]string, error) {
	if len(step.Args) != 2 {
		return nil, fmt.Errorf("want a user and a password, not %v", step.Args)
	}
	client := sasl.NewDigestClient(string(step.Args[0]), sasl.Password(step.Args[1]))
	var token []byte
	for {
		next, done, err := client.Step(token)
		if err != nil {
			return nil, err
		}
		if done {
			return []string{"login ok"}, nil
		}
		var e wire.Encoder
		e.Buffer(next)
		ask := ScriptStep{Op: wire.OpSasl.String(), Args: []RequestToken{RequestToken("x'" + hex.EncodeToString(e.Bytes()) + "'")}}
		lines, err := s.send(step.ConnName, []ScriptStep{ask})
		if err != nil {
			return nil, err
		}
		body, ok := strings.CutPrefix(lines[0], "sasl ok 0 bytes ")
		if !ok {
			end, err := s.untilClosed(step.ConnName)
			return append(lines, end...), err
		}
		answer, err := hex.DecodeString(body)
		if err != nil {
			return nil, err
		}
		token = wire.NewDecoder(answer).Buffer()
	}
}
