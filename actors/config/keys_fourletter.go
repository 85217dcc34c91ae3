package config

import (
	"maps"
	"slices"
	"strings"

	"troupe/wire/properties"
)

const fourLetterWordsKey = "4lw.commands.whitelist"

// words lists every four-letter word, and whether it is answered without a whitelist. The default words are read-only
// and cheap, and reveal no path or session that an ACL may hide.
var words = map[string]bool{
	"apiv": true, "conf": true, "cons": true, "dirs": true, "envi": true, "ftfl": true, "gtmk": true, "hash": true, "hlth": true, "isro": true, "lgif": true,
	"mntr": true, "ruok": true, "srvr": true, "stat": true, "wchs": true,
	"crst": false, "csnp": false, "dump": false, "rqld": false, "srst": false, "stmk": false, "wchc": false, "wchp": false, "ydld": false,
}

// FourLetterWordNames returns the names of all four-letter words, sorted.
func FourLetterWordNames() []string { return slices.Sorted(maps.Keys(words)) }

func defaultWords() map[string]bool {
	set := map[string]bool{}
	for word, on := range words {
		if on {
			set[word] = true
		}
	}
	return set
}

// alwaysAnswered is the four-letter word that is enabled regardless of the whitelist, because zkServer.sh status and
// health checks use it.
const alwaysAnswered = "srvr"

func fourLetterWords(p *parser, e entry) {
	set := map[string]bool{alwaysAnswered: true}
	var unknown []string
	for word := range strings.SplitSeq(e.value, ",") {
		word = trim(word)
		_, known := words[word]
		switch {
		case word == "*":
			for w := range words {
				set[w] = true
			}
		case known:
			set[word] = true
		case word != "":
			unknown = append(unknown, word)
		}
	}
	if len(unknown) > 0 {
		p.warn(e, "no such four-letter word: "+properties.TruncateAndEscape(strings.Join(unknown, ", ")))
	}
	p.cfg.FourLetterWords = set
}

// checkWordRedaction keeps the default words, which need no authentication, from telling about clients, znodes or machines
// if clients must authenticate.
func (p *parser) checkWordRedaction() {
	whitelist, isSet := p.entries[fourLetterWordsKey]
	hasWhitelist := isSet && (p.isKeeperFile || whitelist.isReadByApache())
	if !hasWhitelist && p.cfg.clientsMustAuthenticate() {
		p.cfg.Admin.RedactsWords = true
		delete(p.cfg.FourLetterWords, "cons") // little would be left of these
		delete(p.cfg.FourLetterWords, "envi")
		if isSet {
			p.warn(whitelist, "because clients must authenticate, these words show no paths, session ids, addresses or directories, "+
				"and cons and envi are refused; to show everything, remove the prefix")
		}
	}
}

// checkWords enables the four-letter word isro if read-only mode is enabled, as Apache ZooKeeper does.
func (p *parser) checkWords() {
	if p.cfg.ReadOnlyMode {
		p.cfg.FourLetterWords["isro"] = true
	}
}
