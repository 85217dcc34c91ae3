package s3

import (
	"os"
	"strings"
	"testing"
)

// The test sends no request: neither Open nor Check does.
func TestIgnoredEndpoint_IsRefusedOnlyIfAmazonWouldGetTheRequest(t *testing.T) {
	const (
		endpoint   = "endpoint_url = MOCK\n"
		nested     = "s3 =\n  signature_version = s3v4\n  " + endpoint
		noEndpoint = "AWS_ENDPOINT_URL"
		onlyStore  = "AWS_ENDPOINT_URL_S3=MOCK"
		assumed    = role + "source_profile = default\n"
	)
	for name, test := range map[string]struct {
		env                 []string
		config, credentials string
		warning, refusal    string
	}{
		"nested under s3":              {config: "[default]\n" + nested, refusal: "nested under s3 in ~/.aws/config"},
		"nested under s3api":           {config: "[default]\r\nS3API=\r\n\tendpoint_url=MOCK\r\n", refusal: "nested under s3api"},
		"nested among the keys":        {credentials: nested, refusal: "nested under s3 in ~/.aws/credentials"},
		"nested in a named profile":    {env: []string{"AWS_PROFILE=a b"}, config: "[profile 'a b']\n" + keys("P") + nested, refusal: "nested under s3"},
		"nested below Amazon's":        {config: "[default]\nendpoint_url = https://s3.amazonaws.com\n" + nested, refusal: "nested under s3"},
		"a missing services section":   {config: "[default]\nservices = own\n[services other]\n" + nested, refusal: "[services own]"},
		"services without a service":   {config: "[default]\nservices = own\n[services own]\n" + endpoint, refusal: "names no service"},
		"a header without its prefix":  {env: []string{"AWS_PROFILE=p"}, config: "[p]\n" + endpoint, credentials: "[p]\n" + keys("P"), refusal: "[profile p]"},
		"missing services with a role": {env: []string{onlyStore}, config: "[default]\nservices = own\n" + assumed, refusal: "[services own]"},
		"nested under sts with a role": {env: []string{onlyStore}, config: "[default]\n" + assumed + "sts =\n " + endpoint, refusal: "move it to a services section"},
		"a rented machine":             {config: "[default]\ns3 =\n endpoint_url = https://ec2-192-0-2-1.compute-1.amazonaws.com\n", refusal: "nested under s3"},

		"nested, and Amazon's STS":        {config: "[default]\n" + assumed + "sts =\n endpoint_url = https://sts.eu-west-1.amazonaws.com\n", warning: "nested under sts"},
		"Amazon's without a scheme":       {config: "[default]\ns3 =\n endpoint_url = s3.eu-west-1.amazonaws.com\n", warning: "nested under s3"},
		"a missing profile":               {env: []string{withKeyID, withSecret, "AWS_PROFILE=typo"}, warning: `"typo" is in neither`},
		"nested beside a variable":        {env: []string{onlyStore}, config: "[default]\n" + nested, warning: "nested under s3"},
		"nested beside the profile's own": {config: "[default]\n" + endpoint + nested, warning: "nested under s3"},
		"nested, and Amazon's itself":     {config: "[default]\ns3 =\n endpoint_url = https://s3.eu-west-1.amazonaws.com\n", warning: "nested under s3"},
		"nested under sts without a role": {config: "[default]\nsts =\n " + endpoint, warning: "nested under sts"},
		"missing services beside a URL":   {config: "[default]\nservices = own\n" + endpoint + assumed, warning: "[services own]"},
		"Amazon by a variable":            {env: []string{"AWS_ENDPOINT_URL_S3=https://s3.amazonaws.com"}, config: "[default]\n" + nested, warning: "nested"},

		"a profile among the keys": {env: []string{withKeyID, withSecret, "AWS_PROFILE=p"}, credentials: "[p]\n"},
		"a foreign bare header":    {env: []string{"AWS_PROFILE=p"}, config: "[q]\n" + endpoint, credentials: "[p]\n" + keys("P")},
		"an endpoint among keys":   {env: []string{"AWS_PROFILE=p"}, credentials: "[p]\n" + keys("P") + endpoint},
		"another profile's":        {config: "[default]\n[profile other]\nservices = gone\n" + nested},
		"another service's":        {config: "[default]\ndynamodb =\n  " + endpoint},
		"other nested settings":    {config: "[default]\ns3 =\n  addressing_style = path\n  # " + endpoint + "  endpoint_url =\n"},
		"after nested settings":    {config: "[default]\ns3 =\n  addressing_style = path\nregion = eu-west-1\n  " + endpoint},
		"a services section":       {config: "[default]\nservices = own\n[services own]\n" + nested},
		"an empty one":             {config: "[default]\nservices = own\n[services own]\n"},
		"endpoints switched off":   {env: []string{"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=true"}, config: "[default]\nservices = own\n" + nested},
	} {
		t.Run(name, func(t *testing.T) {
			c := mock(t)
			c.apply(setup{env: append(test.env, noEndpoint), config: test.config, credentials: "[default]\n" + keys("FILE") + test.credentials})
			for what, try := range map[string]func(Options) error{
				"Open":  func(o Options) error { _, err := Open("s3://bucket", o); return err },
				"Check": func(o Options) error { return Check(os.Getenv, o) },
			} {
				var warnings string
				err := try(Options{Warn: func(message string) { warnings += message }})
				if test.refusal != "" {
					c.wantError(err, test.refusal, "Amazon")
				} else if err != nil {
					t.Errorf("%s: got the refusal %v, want none", what, err)
				}
				if !strings.Contains(warnings, test.warning) || (warnings == "") != (test.warning == "") {
					t.Errorf("%s: got the warnings %q, want %q", what, warnings, test.warning)
				}
			}
		})
	}
}
