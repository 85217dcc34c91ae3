package revocation

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"
)

// limitRedirects follows up to three redirections.
func limitRedirects(_ *http.Request, via []*http.Request) error {
	const maxRedirects = 3
	if len(via) > maxRedirects {
		return errors.New("too many HTTP redirects while fetching a CRL or OCSP response")
	}
	return nil
}

// fetch sends a request, and returns the answer's body of at most limit bytes. It returns nil if the
// answer is 304 Not Modified.
func (c *Checker) fetch(q *http.Request, limit int64, wait time.Duration) ([]byte, http.Header, error) {
	late, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	answer, err := c.client.Do(q.WithContext(late))
	if err != nil {
		return nil, nil, err
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	case http.StatusOK:
	case http.StatusNotModified:
		return nil, answer.Header, nil
	default:
		return nil, nil, fmt.Errorf("%s answers %q", q.URL.Redacted(), answer.Status)
	}
	data, err := io.ReadAll(io.LimitReader(answer.Body, limit+1))
	switch {
	case err != nil:
		return nil, nil, fmt.Errorf("%s: %w", q.URL.Redacted(), err)
	case int64(len(data)) > limit:
		return nil, nil, fmt.Errorf("the CRL or OCSP response from %s has more than %d bytes, which is the limit", q.URL.Redacted(), limit)
	}
	return data, answer.Header, nil
}

// httpURLs returns the addresses that are http or https URLs.
func httpURLs(addresses []string) (urls []string) {
	for _, a := range addresses {
		if u, err := url.Parse(a); err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" {
			urls = append(urls, a)
		}
	}
	return urls
}

// fromPEM returns the content of a PEM block, or data itself if there is no such block.
func fromPEM(data []byte) []byte {
	if block, _ := pem.Decode(data); block != nil {
		return block.Bytes
	}
	return data
}
