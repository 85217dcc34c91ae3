package s3

import (
	"bytes"
	"crypto/md5"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"
)

// openAt returns a client of a store that a handler plays.
func openAt(t *testing.T, store http.HandlerFunc) *Bucket {
	server := httptest.NewServer(store)
	t.Cleanup(server.Close)
	b := mock(t).open(setup{env: []string{withKeyID, withSecret, "AWS_REGION=us-east-1", "AWS_ENDPOINT_URL=" + server.URL}})
	b.writeSpacing = 0
	return b
}

func listing(isTruncated bool, token string, keys ...string) string {
	text := fmt.Sprintf("<ListBucketResult><IsTruncated>%t</IsTruncated><NextContinuationToken>%s</NextContinuationToken>", isTruncated, token)
	for _, key := range keys {
		text += "<Contents><Key>" + key + "</Key><Size>1</Size></Contents>"
	}
	return text + "</ListBucketResult>"
}

func readAll(t *testing.T, b *Bucket) ([]byte, error) {
	o, err := b.Get(t.Context(), "object")
	if err != nil {
		return nil, err
	}
	defer o.Close()
	return io.ReadAll(o)
}

func listAll(t *testing.T, b *Bucket) (names []string, err error) {
	err = b.List(t.Context(), "", func(name string, _ int64) bool {
		names = append(names, name)
		return true
	})
	return names, err
}

// uploads is a store that keeps the last object that was written.
type uploads struct {
	mu            sync.Mutex
	parts, object []byte
	aborted       int
}

func kindOf(r *http.Request) string {
	switch query := r.URL.Query(); {
	case query.Has("uploads"):
		return r.Method + " uploads"
	case query.Has("uploadId"):
		return r.Method + " upload"
	case query.Has("list-type"):
		return "list"
	}
	return r.Method
}

func (s *uploads) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	body, _ := io.ReadAll(r.Body) // a failure shows in the client
	w.Header().Set("ETag", `"1"`)
	switch kindOf(r) {
	case "POST uploads":
		s.parts = nil
		fmt.Fprint(w, "<InitiateMultipartUploadResult><UploadId>id</UploadId></InitiateMultipartUploadResult>")
	case "PUT upload":
		s.parts = append(s.parts, body...)
	case "POST upload":
		s.object = s.parts
		fmt.Fprint(w, `<CompleteMultipartUploadResult><ETag>"1"</ETag></CompleteMultipartUploadResult>`)
	case "DELETE upload":
		s.aborted++
	case "GET uploads":
		fmt.Fprint(w, "<ListMultipartUploadsResult><Bucket>bucket</Bucket><Upload><Key>prefix/old</Key><UploadId>1</UploadId></Upload>"+
			"<Upload><Key>prefix/running</Key><UploadId>2</UploadId></Upload></ListMultipartUploadsResult>")
	case "list":
		fmt.Fprint(w, listing(false, "", "prefix/object"))
	case "PUT":
		s.object = body
	case "GET":
		_, _ = w.Write(s.object) // a failure shows in the client
	}
}

func TestRequests_SucceedOnlyWithTheirResult(t *testing.T) {
	small, large := []byte("content"), make([]byte, partSize+1)
	put := func(content []byte) func(*testing.T, *Bucket, *uploads) (bool, error) {
		return func(t *testing.T, b *Bucket, s *uploads) (bool, error) {
			s.object = nil
			err := b.Put(t.Context(), "object", bytes.NewReader(content))
			return bytes.Equal(s.object, content), err
		}
	}
	for kind, send := range map[string]func(*testing.T, *Bucket, *uploads) (isDone bool, err error){
		"PUT": put(small), "POST uploads": put(large), "PUT upload": put(large), "POST upload": put(large),
		"GET": func(t *testing.T, b *Bucket, _ *uploads) (bool, error) {
			got, err := readAll(t, b)
			return bytes.Equal(got, small), err
		},
		"list": func(t *testing.T, b *Bucket, _ *uploads) (bool, error) {
			names, err := listAll(t, b)
			return len(names) == 1, err
		},
		"GET uploads": func(t *testing.T, b *Bucket, s *uploads) (bool, error) {
			err := b.AbortUploads(t.Context(), func(name string) bool { return name == "old" })
			return s.aborted == 1, err
		},
	} {
		for _, c := range []struct {
			status   int
			body     string
			times    int32
			succeeds bool
		}{
			{status: http.StatusOK, times: maxAttempts - 1, succeeds: true},
			{status: http.StatusOK, body: `<?xml version="1.0" encoding="UTF-8"?>` + "\n   ", times: maxAttempts},
			{status: http.StatusOK, body: "<html><body>Please log in</body></html>", times: maxAttempts},
			{status: http.StatusNotFound, times: 1},
		} {
			t.Run(fmt.Sprint(kind, " ", c), func(t *testing.T) {
				store := &uploads{object: small}
				var faults atomic.Int32
				b := openAt(t, func(w http.ResponseWriter, r *http.Request) {
					if kindOf(r) != kind || faults.Add(1) > c.times {
						store.ServeHTTP(w, r)
						return
					}
					_, _ = io.Copy(io.Discard, r.Body) // a failure shows in the client
					w.WriteHeader(c.status)
					fmt.Fprint(w, c.body)
				})
				if isDone, err := send(t, b, store); isDone != c.succeeds || (err == nil) != c.succeeds || errors.Is(err, fs.ErrNotExist) {
					t.Errorf("done: %t, error: %v; want success: %t, and no missing object", isDone, err, c.succeeds)
				}
			})
		}
	}
}

func TestPut_AbortsTheUploadIfItsSourceFails(t *testing.T) {
	broken := errors.New("the server has gone")
	for size, aborts := range map[int]int{1: 0, partSize: 1} {
		store := new(uploads)
		err := openAt(t, store.ServeHTTP).Put(t.Context(), "object", io.MultiReader(bytes.NewReader(make([]byte, size)), iotest.ErrReader(broken)))
		if err != broken || store.object != nil || store.aborted != aborts {
			t.Errorf("%d bytes: got %v, an object of %d bytes and %d aborts; want the source's error, none and %d", size, err, len(store.object), store.aborted, aborts)
		}
	}
}

func TestMissingObject_IsOnlyNoSuchKey(t *testing.T) {
	for code, isMissing := range map[string]bool{"NoSuchKey": true, "NoSuchBucket": false, "": false} {
		b := openAt(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
		})
		if _, err := readAll(t, b); err == nil || errors.Is(err, fs.ErrNotExist) != isMissing {
			t.Errorf("%q: a read gives %v, want a missing object: %t", code, err, isMissing)
		}
		if err := b.Remove(t.Context(), "object"); (err == nil) != isMissing {
			t.Errorf("%q: a deletion gives %v, want success: %t", code, err, isMissing)
		}
		if _, err := listAll(t, b); err == nil || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%q: a listing gives %v, want an error that is no missing object", code, err)
		}
	}
}

func TestList_IsWholeOrFails(t *testing.T) {
	whole := listing(false, "", "prefix/a", "prefix/b")
	for name, c := range map[string]struct {
		pages map[string]string // by token
		want  []string          // nil for an error
	}{
		"three pages": {want: []string{"a", "b"},
			pages: map[string]string{"": listing(true, "2", "prefix/a", "prefix/dir/"), "2": listing(true, "3"), "3": listing(false, "", "prefix/b")}},
		"no token":             {pages: map[string]string{"": listing(true, "", "prefix/a")}},
		"an empty second page": {pages: map[string]string{"": listing(true, "2", "prefix/a")}},
		"a repeated token":     {pages: map[string]string{"": listing(true, "2", "prefix/a"), "2": listing(true, "2", "prefix/a")}},
		"cut after an object":  {pages: map[string]string{"": whole[:strings.LastIndex(whole, "<Contents>")]}},
		"cut within an object": {pages: map[string]string{"": whole[:strings.LastIndex(whole, "<Size>")]}},
	} {
		got, err := listAll(t, openAt(t, func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, c.pages[r.URL.Query().Get("continuation-token")])
		}))
		if (err == nil) != (c.want != nil) || err == nil && !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestCheckConditionalWrites_FailsIfTheProbeIsNotListed(t *testing.T) {
	store := &quirkyStore{matches: func(string, string) bool { return false }}
	b := openAt(t, func(w http.ResponseWriter, r *http.Request) {
		if kindOf(r) == "list" {
			fmt.Fprint(w, listing(false, "", "prefix/other"))
			return
		}
		store.ServeHTTP(w, r)
	})
	if err := b.CheckConditionalWrites(t.Context(), "object"); !errors.Is(err, ErrIncompleteListing) {
		t.Errorf("got %v, want %v", err, ErrIncompleteListing)
	}
}

// cutWriter breaks the connection after a number of bytes of the body, or never if that is negative.
type cutWriter struct {
	http.ResponseWriter
	left        int
	hidesLength bool
}

func (w *cutWriter) WriteHeader(status int) {
	if w.hidesLength {
		w.Header().Del("Content-Length")
	}
	w.ResponseWriter.WriteHeader(status)
	_ = http.NewResponseController(w.ResponseWriter).Flush() // a failure shows in the client
}

func (w *cutWriter) Write(b []byte) (int, error) {
	if w.left < 0 || w.left >= len(b) {
		w.left -= len(b)
		return w.ResponseWriter.Write(b)
	}
	_, _ = w.ResponseWriter.Write(b[:w.left]) // a failure shows in the client
	_ = http.NewResponseController(w.ResponseWriter).Flush()
	panic(http.ErrAbortHandler)
}

func serveObject(w http.ResponseWriter, r *http.Request, content []byte) {
	w.Header().Set("ETag", fmt.Sprintf(`"%x"`, md5.Sum(content)))
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
}

func TestDownload_ResumesWhereverItBreaksOff(t *testing.T) {
	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 0))
		content := make([]byte, []int{0, 1, 2, 50, 5000}[seed%5])
		for i := range content {
			content[i] = byte(random.Uint32())
		}
		var requests atomic.Int32
		b := openAt(t, func(w http.ResponseWriter, r *http.Request) {
			left := 0
			if requests.Add(1)%(maxAttempts-1) == 0 || seed%3 == 0 { // some attempt in each series makes progress
				left = 1 + random.IntN(len(content)/4+1)
			}
			serveObject(&cutWriter{ResponseWriter: w, left: left, hidesLength: seed%2 == 0}, r, content)
		})
		if got, err := readAll(t, b); err != nil || !bytes.Equal(got, content) {
			t.Errorf("seed %d: got %d bytes, %v; want the object's %d", seed, len(got), err, len(content))
		}
	}
}

// A cache may answer an open range with a part of it.
func TestDownload_GoesOnAfterAShorterRange(t *testing.T) {
	content := []byte("0123456789")
	var requests atomic.Int32
	got, err := readAll(t, openAt(t, func(w http.ResponseWriter, r *http.Request) {
		wanted := r.Header.Get("Range")
		switch requests.Add(1) {
		case 1:
			if wanted != "" { // S3 refuses any range of an empty object
				t.Errorf("the first request asks for %s, want no range", wanted)
			}
			w = &cutWriter{ResponseWriter: w, left: 4}
		case 2:
			r.Header.Set("Range", wanted+"6")
		}
		serveObject(w, r, content)
	}))
	if err != nil || !bytes.Equal(got, content) {
		t.Errorf("got %q, %v; want %q", got, err, content)
	}
}

func TestDownload_FailsRatherThanReturnOtherContent(t *testing.T) {
	content := []byte("0123456789")
	for name, c := range map[string]struct {
		resume   http.HandlerFunc
		want     string
		requests int32
	}{
		"the object was replaced": {want: ErrPreconditionFailed.Error(), requests: 2,
			resume: func(w http.ResponseWriter, r *http.Request) { serveObject(w, r, []byte("abcdefghij")) }},
		"the range is ignored": {want: "does not resume", requests: 2, resume: func(w http.ResponseWriter, r *http.Request) {
			r.Header.Del("Range")
			serveObject(w, r, content)
		}},
		"another range is sent": {want: "does not resume", requests: 2, resume: func(w http.ResponseWriter, r *http.Request) {
			r.Header.Set("Range", "bytes=3-")
			serveObject(w, r, content)
		}},
		"the request is refused": {want: "Forbidden", requests: 2,
			resume: func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }},
		"no further byte arrives": {want: "breaks off", requests: maxAttempts,
			resume: func(w http.ResponseWriter, r *http.Request) { serveObject(&cutWriter{ResponseWriter: w}, r, content) }},
	} {
		var requests atomic.Int32
		got, err := readAll(t, openAt(t, func(w http.ResponseWriter, r *http.Request) {
			if requests.Add(1) > 1 {
				c.resume(w, r)
				return
			}
			serveObject(&cutWriter{ResponseWriter: w, left: 4}, r, content)
		}))
		_, isOfStore := errors.AsType[*fs.PathError](err)
		if string(got) != "0123" || !isOfStore || !strings.Contains(err.Error(), c.want) || errors.Is(err, io.ErrUnexpectedEOF) || requests.Load() != c.requests {
			t.Errorf("%s: got %q and %v after %d requests; want 4 bytes, and a failure of the store with %q after %d", name, got, err, requests.Load(), c.want, c.requests)
		}
	}
}

func TestRetries_OutlastAShortOutageAndSignNoAcceptEncoding(t *testing.T) {
	for _, status := range []int{http.StatusServiceUnavailable, http.StatusTooManyRequests, http.StatusRequestTimeout, 520} {
		var requests atomic.Int32
		_, err := readAll(t, openAt(t, func(w http.ResponseWriter, r *http.Request) {
			if signature := r.Header.Get("Authorization"); strings.Contains(signature, "accept-encoding") || r.Header.Get("Accept-Encoding") != "identity" {
				t.Errorf("got Accept-Encoding %q and the signature %q, want an unsigned identity", r.Header.Get("Accept-Encoding"), signature)
			}
			if requests.Add(1) < maxAttempts {
				w.WriteHeader(status)
				return
			}
			serveObject(w, r, nil)
		}))
		if err != nil {
			t.Errorf("status %d: %v", status, err)
		}
	}
	var total time.Duration
	for attempt := 1; attempt < maxAttempts; attempt++ {
		wait, _ := backoff(attempt, nil) // it returns no error
		total += wait
	}
	if total < 12*firstBackoff || total > 15*firstBackoff {
		t.Errorf("the retries wait for %v, want 12 to 15 times %v", total, firstBackoff)
	}
}

// Over HTTP/2, this store's pings would keep the connection from ever looking stalled.
func TestStalledRequest_IsGivenUpAlthoughTheStoreOffersHTTP2(t *testing.T) {
	defer func(usual time.Duration) { stallTimeout = usual }(stallTimeout)
	stallTimeout = 500 * time.Millisecond
	var requests atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor != 1 {
			t.Errorf("the request uses %s", r.Proto)
			return
		}
		switch requests.Add(1) {
		case 1: // before the header
			<-r.Context().Done()
		case 2: // within the body
			w.Header().Set("ETag", fmt.Sprintf(`"%x"`, md5.Sum([]byte("content"))))
			fmt.Fprint(w, "con")
			_ = http.NewResponseController(w).Flush() // a failure shows in the client
			<-r.Context().Done()
		default:
			serveObject(w, r, []byte("content"))
		}
	}))
	server.EnableHTTP2 = true
	server.Config.HTTP2 = &http.HTTP2Config{SendPingTimeout: stallTimeout / 10}
	server.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
	server.StartTLS()
	defer server.Close()
	c := mock(t)
	c.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	b := c.open(setup{env: []string{withKeyID, withSecret, "AWS_REGION=us-east-1", "AWS_ENDPOINT_URL=" + server.URL, "AWS_CA_BUNDLE=~/ca.pem"}})
	if got, err := readAll(t, b); err != nil || string(got) != "content" {
		t.Errorf("got %q, %v; want the content", got, err)
	}
}
