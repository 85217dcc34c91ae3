package s3

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// ignoredSetting is meant to choose an endpoint for the selected profile, but the SDK skips it in silence.
type ignoredSetting struct {
	problem, remedy string
	services        []string // whose requests it is meant for
	isAmazons       bool     // it names an endpoint of Amazon's S3 or STS
}

// checkIgnoredSettings returns an error if Amazon would get a request that is meant for another endpoint. It warns of the
// other ignored settings.
func (p profile) checkIgnoredSettings(o Options) error {
	if p.isMissing && p.name != "default" && p.hasIdentityInEnvironment() { // without such an identity, the lack of credentials is an error
		o.warnf("the AWS profile %q is in neither %s, so it sets no region and no endpoint: correct AWS_PROFILE, or unset it", p.name, p.bothPaths())
	}
	if p.ignoresConfiguredEndpoints() {
		return nil
	}
	for _, s := range p.ignoredSettings() {
		if !s.isAmazons && slices.ContainsFunc(s.services, p.fallsBackToAmazon) {
			return fmt.Errorf("%s, so requests would go to Amazon: %s", s.problem, s.remedy)
		}
		o.warnf("%s, and has no effect: %s", s.problem, s.remedy)
	}
	return nil
}

// fallsBackToAmazon reports whether Amazon gets the requests for "s3" or "sts", although no variable says so.
func (p profile) fallsBackToAmazon(service string) bool {
	usesSTS := p.env.first("AWS_ACCESS_KEY_ID") == "" && p.env.first("AWS_WEB_IDENTITY_TOKEN_FILE")+p.RoleARN != ""
	store, _ := p.givenEndpoint("s3")
	if service == "sts" && (!usesSTS || isAmazons(store)) {
		return false
	}
	given, setting := p.givenEndpoint(service)
	return given == "" || isAmazons(given) && !strings.HasPrefix(setting, "AWS_")
}

func isAmazons(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && s3utils.IsAmazonEndpoint(*u)
}

// amazonsService matches the hosts of S3 and STS, but not a machine that runs another store at Amazon.
var amazonsService = regexp.MustCompile(`^(https?://)?(s3|sts)(-fips)?(\.[a-z]+(-[a-z]+)+-\d+)?\.(amazonaws\.com(\.cn)?|api\.aws)([:/]|$)`)

func (p profile) ignoredSettings() (all []ignoredSetting) {
	both, services := []string{"s3", "sts"}, "services "+p.ServicesSectionName
	if p.ServicesSectionName != "" && p.Services.ServiceValues == nil {
		all = append(all, ignoredSetting{
			problem:  fmt.Sprintf("the AWS profile %q refers to the section [%s], which does not exist", p.name, services),
			remedy:   "add that section, or remove the setting services",
			services: both,
		})
	}
	name := maskCommentSigns(p.name)
	for _, f := range []*sharedFile{&p.configFile, &p.credentialsFile} {
		for _, e := range f.endpointLines() {
			s := ignoredSetting{services: both, isAmazons: isAmazons(e.url) || amazonsService.MatchString(e.url)}
			isOwn := e.section == name || e.section == "profile "+name
			switch {
			case isOwn && slices.Contains([]string{"s3", "s3api", "sts"}, e.parent): // as for the AWS CLI's plugin for endpoints
				s.problem = fmt.Sprintf("endpoint_url is nested under %s in %s", e.parent, f.path)
				s.remedy = "set it in the profile itself, or in a services section"
				if e.parent == "sts" { // the profile's own endpoint would get the requests for S3 too
					s.remedy = "move it to a services section"
				}
				s.services = []string{strings.TrimSuffix(e.parent, "api")}
			case e.parent != "":
				continue
			case e.section == name && name != "default" && f == &p.configFile:
				s.problem = fmt.Sprintf("endpoint_url is in the section [%s] of %s, which is no profile", p.name, f.path)
				s.remedy = fmt.Sprintf("name the section [profile %s]", p.name)
			case e.section == services:
				s.problem = fmt.Sprintf("endpoint_url in [%s] of %s names no service", services, f.path)
				s.remedy = `indent it below a line "s3 ="`
			default:
				continue
			}
			all = append(all, s)
		}
	}
	return all
}

// endpointLine is an endpoint_url in a shared file.
type endpointLine struct {
	section string
	parent  string // the setting that it is nested under, or ""
	url     string
}

// settingLine captures a setting's indentation, its name, and the first word of its value.
var settingLine = regexp.MustCompile(`^([ \t]*)([\w.-]+)[ \t]*[=:][ \t]*["']?([^\s#;"']*)`)

// endpointLines nests settings as the SDK does: the indented lines below an empty setting belong to it.
func (f sharedFile) endpointLines() (all []endpointLine) {
	var section, parent string
	for line := range strings.Lines(f.text) {
		if header := sectionHeader.FindStringSubmatch(line); header != nil {
			section = strings.Join(strings.Fields(header[1]), " ")
			parent = ""
		} else if setting := settingLine.FindStringSubmatch(line); setting != nil {
			name, value := strings.ToLower(setting[2]), setting[3]
			if setting[1] == "" {
				parent = ""
			}
			if value == "" && parent == "" {
				parent = name
			} else if value != "" && name == "endpoint_url" {
				all = append(all, endpointLine{section: section, parent: parent, url: value})
			}
		}
	}
	return all
}
