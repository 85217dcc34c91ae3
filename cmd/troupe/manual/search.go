package manual

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// SearchHit is a section of the manual that matches a query.
type SearchHit struct {
	Page    Page
	Heading string
	Excerpt string // the sentence or table row that matches best, in Markdown
	score   float64
}

// Ranking is BM25 over the body of a section, plus a fixed weight for each other field that has the term.
const (
	saturation   = 1.2 // BM25's k1
	lengthWeight = 0.6 // BM25's b

	headingWeight = 3.0
	keywordWeight = 2.6
	pageWeight    = 0.7 // weight of a match in the page's title, which counts for all of its sections
)

// pageFactors rank pages lower that mention most features but explain none.
var pageFactors = map[string]float64{"changelog": 0.4, "performance": 0.5, "codes": 0.8, ErrorsPage: 0.6}

// Search ranks the sections of the operator's manual for a query, best first. It also returns the query words that
// occur nowhere in the manual; the hits then match only the other words.
func Search(query string) (hits []SearchHit, unknown []string) {
	all := sections()
	var (
		terms []string
		idf   []float64
	)
	for _, word := range significantWords(query) {
		term := indexedTerm(word, all)
		n := 0
		for _, s := range all {
			if s.has(term) {
				n++
			}
		}
		if n == 0 {
			unknown = append(unknown, word)
			continue
		}
		terms, idf = append(terms, term), append(idf, math.Log(1+float64(len(all))/float64(n)))
	}
	total := 0
	for _, s := range all {
		total += len(s.body)
	}
	for _, s := range all {
		if score := s.score(terms, idf, float64(total)/float64(len(all))); score > 0 {
			hits = append(hits, SearchHit{Page: s.page, Heading: s.title, Excerpt: s.excerpt(terms), score: score})
		}
	}
	slices.SortStableFunc(hits, func(a, b SearchHit) int { return cmp.Compare(b.score, a.score) })
	return hits, unknown
}

// indexedTerm returns the term under which a word is indexed. A word that is not indexed stands for the shortest term that it is a
// prefix of, so that "replic" finds replication.
func indexedTerm(word string, all []*section) string {
	term, best := stem(word), ""
	for _, s := range all {
		if s.has(term) {
			return term
		}
		for _, t := range s.body {
			if len(word) >= 4 && strings.HasPrefix(t, word) && (best == "" || len(t) < len(best)) {
				best = t
			}
		}
	}
	return cmp.Or(best, term)
}

// section is a heading with the text up to the next heading.
type section struct {
	page  Page
	title string
	lines []string // the section's lines, without code blocks
	code  []string

	// The stemmed search terms of the section's heading, of its page's title, and of its body.
	heading, inherited, body []string
	keywords                 [][]string
}

// keywordsPattern matches the comment under a heading that lists other names for its topic. Readers do not see it.
var keywordsPattern = regexp.MustCompile(`^<!-- keywords: (.*) -->$`)

var sections = sync.OnceValue(func() (all []*section) {
	for _, p := range Pages {
		all = append(all, splitSections(p)...)
	}
	return all
})

// splitSections divides a page into sections.
func splitSections(p Page) (all []*section) {
	code := false
	for line := range strings.Lines(p.Text()) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "```") {
			code = !code
			continue
		}
		if title := strings.TrimLeft(line, "#"); !code && title != line && strings.HasPrefix(title, " ") {
			all = append(all, &section{page: p, title: title[1:], heading: searchTerms(title)})
			all[len(all)-1].inherited = all[0].heading
			continue
		}
		s := all[len(all)-1] // a test checks that every page begins with a heading
		if m := keywordsPattern.FindStringSubmatch(line); m != nil {
			for phrase := range strings.SplitSeq(m[1], ",") {
				s.keywords = append(s.keywords, searchTerms(phrase))
			}
			continue
		}
		// The contents and the table of keys would match nearly every query. The help command lists keys separately.
		if p.Name == ContentsPage || p.Name == "keys" && len(all) > 1 {
			continue
		}
		s.body = append(s.body, searchTerms(linkPattern.ReplaceAllString(line, "$1"))...)
		if code {
			s.code = append(s.code, line)
		} else if line != "" {
			s.lines = append(s.lines, line)
		}
	}
	return all
}

func (s *section) has(term string) bool {
	return slices.Contains(s.heading, term) || slices.Contains(s.body, term) || s.hasKeyword(term)
}

func (s *section) hasKeyword(term string) bool {
	return slices.ContainsFunc(s.keywords, func(k []string) bool { return slices.Contains(k, term) })
}

// score rates the section for the terms of a query. It is 0 if the section has fewer than half of them.
func (s *section) score(terms []string, idf []float64, meanLength float64) float64 {
	sum, matched, own := 0.0, 0, false
	for i, term := range terms {
		n := float64(count(s.body, []string{term}))
		weight := n * (saturation + 1) / (n + saturation*(1-lengthWeight+lengthWeight*float64(len(s.body))/meanLength))
		switch {
		case slices.Contains(s.heading, term):
			weight += headingWeight
		case s.hasKeyword(term):
			weight += keywordWeight
		}
		own = own || weight > 0
		if slices.Contains(s.inherited, term) {
			weight += pageWeight
		}
		if weight > 0 {
			matched++
		}
		sum += weight * idf[i]
	}
	if !own || 2*matched < len(terms) {
		return 0
	}
	coverage := float64(matched) / float64(len(terms))
	return sum * coverage * coverage * s.phraseFactor(terms) * cmp.Or(pageFactors[s.page.Name], 1)
}

// phraseFactor favors sections that have the query as a phrase, most of all as their whole heading or as one of their keywords.
func (s *section) phraseFactor(terms []string) float64 {
	names := append([][]string{s.heading}, s.keywords...)
	switch {
	case slices.ContainsFunc(names, func(name []string) bool { return slices.Equal(name, terms) }):
		return 2
	case len(terms) == 1:
		return 1
	case slices.ContainsFunc(names, func(name []string) bool { return count(name, terms) > 0 }):
		return 1.6
	case count(s.body, terms) > 0:
		return 1.3
	}
	return 1
}

// count returns how often a phrase occurs in a text.
func count(text, phrase []string) (n int) {
	for i := 0; i+len(phrase) <= len(text); i++ {
		if slices.Equal(text[i:i+len(phrase)], phrase) {
			n++
		}
	}
	return n
}

var (
	sentenceEnd = regexp.MustCompile(`(\.(?:\*\*)?) ([A-Z\[` + "`" + `])`)
	listMarker  = regexp.MustCompile(`^(?:-|\d+\.) `)
)

// excerpt returns the first of the sentences, table rows and lines of code that have the most terms.
func (s *section) excerpt(terms []string) string {
	var candidates []string
	for i, line := range s.lines {
		header := i+1 < len(s.lines) && tableRulePattern.MatchString(s.lines[i+1])
		switch {
		case header, tableRulePattern.MatchString(line), isHiddenLine(line):
		case strings.HasPrefix(line, "|"):
			candidates = append(candidates, strings.Join(slices.DeleteFunc(splitCells(line), func(c string) bool { return c == "" }), " - "))
		default:
			candidates = append(candidates, strings.Split(sentenceEnd.ReplaceAllString(listMarker.ReplaceAllString(line, ""), "$1\n$2"), "\n")...)
		}
	}
	// A section that is named after the query is best summarized by its first sentence.
	if len(candidates) > 0 && count(s.heading, terms) > 0 {
		return linkPattern.ReplaceAllString(candidates[0], "$1")
	}
	best, most := "", -1
	for _, c := range append(candidates, s.code...) {
		c = linkPattern.ReplaceAllString(c, "$1")
		have, n := searchTerms(c), 0
		for _, term := range terms {
			if slices.Contains(have, term) {
				n++
			}
		}
		if n > most {
			best, most = c, n
		}
	}
	return best
}
