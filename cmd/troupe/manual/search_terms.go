package manual

import (
	"regexp"
	"strings"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/english"
)

var wordPattern = regexp.MustCompile(`[\p{L}\p{N}]+`)

// stopWords are dropped from queries and from the text, so that "how do I add a server" matches "Add a server". Negations stay,
// because "no leader" is not "leader".
var stopWords = setOf("a an and are as at be by can do does for from how i in into is it its me my of on or should that the this to what when where which why with you your")

// synonyms maps the terms of other systems, and common abbreviations, to the terms that the manual uses.
var synonyms = map[string]string{
	"cluster": "ensemble", "clusters": "ensemble", "node": "server", "nodes": "server", "ssl": "tls", "cert": "certificate",
	"certs": "certificate", "config": "configuration", "k8s": "kubernetes", "auth": "authentication", "ram": "memory",
	"zk": "zookeeper", "perf": "performance", "folder": "directory", "tenant": "tenancy",
	"licence": "license", "datacentre": "datacenter",
}

func setOf(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}

// significantWords returns the words of a text in lower case, without stop words.
func significantWords(text string) (words []string) {
	for _, word := range wordPattern.FindAllString(strings.ToLower(text), -1) {
		if !stopWords[word] {
			words = append(words, word)
		}
	}
	return words
}

// stem returns the term under which a word and its inflections are indexed.
func stem(word string) string {
	if ours, ok := synonyms[word]; ok {
		word = ours
	}
	env := snowballstem.NewEnv(word)
	english.Stem(env)
	return env.Current()
}

// searchTerms returns the terms of a text, in order.
func searchTerms(text string) []string {
	terms := significantWords(text)
	for i, word := range terms {
		terms[i] = stem(word)
	}
	return terms
}
