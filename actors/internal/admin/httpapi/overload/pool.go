package overload

import (
	"net/http"
	"sync"
	"time"
)

const (
	// After each response, a worker sleeps for pauseFactor times as long as the response took to compute, up to maxPause.
	// That leaves most of the CPU to ZooKeeper clients.
	pauseFactor = 3
	maxPause    = 50 * time.Millisecond
	// maxQueued is how many requests may wait for a worker. Further ones are rejected at once.
	maxQueued = 64
)

// WorkerPool computes responses with bounded concurrency. Requests with the same key that arrive before the work starts share
// one response (single flight).
type WorkerPool struct {
	workers chan struct{} // semaphore: one element per busy or pausing worker
	queue   chan struct{} // one element per waiting request

	mu   sync.Mutex
	next map[string]*job // jobs that have not begun, by their keys
}

type job struct {
	done     chan struct{}
	response *bufferedResponse // set before done is closed; nil if the handler panicked
}

// NewWorkerPool returns a pool with the given number of workers.
func NewWorkerPool(atOnce int) *WorkerPool {
	return &WorkerPool{workers: make(chan struct{}, atOnce), queue: make(chan struct{}, maxQueued), next: make(map[string]*job)}
}

// run runs a handler on one of the pool's workers, and returns its buffered response. Concurrent requests with the
// same key share one response, unless the key is "".
func (a *WorkerPool) run(key string, make func(http.ResponseWriter)) *bufferedResponse {
	j, mine := a.joinOrCreateJob(key)
	if !mine {
		<-j.done
		if j.response == nil {
			panic(http.ErrAbortHandler) // the shared handler has panicked; the request that ran it logs the panic
		}
		return j.response
	}
	defer close(j.done)
	free := a.acquire()
	a.markStarted(key, j)
	if !free {
		j.response = busyResponse()
		return j.response
	}
	defer a.release(time.Now())
	made := &bufferedResponse{header: http.Header{}}
	make(made)
	j.response = made
	return made
}

// joinOrCreateJob returns the job that has not started yet for a key, or creates one. It also reports whether the job is new, in
// which case the caller must run it.
func (a *WorkerPool) joinOrCreateJob(key string) (j *job, mine bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	j = a.next[key]
	if j != nil {
		return j, false
	}
	j = &job{done: make(chan struct{})}
	if key != "" {
		a.next[key] = j
	}
	return j, true
}

// markStarted marks a job as begun: no more requests share it.
func (a *WorkerPool) markStarted(key string, j *job) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.next[key] == j {
		delete(a.next, key)
	}
}

// acquire waits for a worker. It returns false on a timeout, or if the queue is full.
func (a *WorkerPool) acquire() bool {
	select {
	case a.queue <- struct{}{}:
		defer func() { <-a.queue }()
	default:
		return false
	}
	select {
	case a.workers <- struct{}{}:
		return true
	case <-time.After(queueTimeout):
		return false
	}
}

// release frees a worker after a pause that is proportional to how long its job has run.
func (a *WorkerPool) release(began time.Time) {
	time.AfterFunc(min(pauseFactor*time.Since(began), maxPause), func() { <-a.workers })
}

// busyResponse returns a response that asks the client to retry later.
func busyResponse() *bufferedResponse {
	a := &bufferedResponse{header: http.Header{}}
	a.header.Set("Retry-After", "1")
	http.Error(a, "too many concurrent requests; try again", http.StatusServiceUnavailable)
	return a
}
