package fair

import "time"

// burstDuration sets a TokenBucket's capacity: it holds at most the tokens that accrue in this time.
const burstDuration = 100 * time.Millisecond

// TokenBucket is a token bucket that may go into debt, because the cost of a reply is known only afterwards. The zero
// value has no limit.
type TokenBucket struct {
	rate    float64 // cost units per second; 0 is unlimited
	tokens  float64 // Invariant: tokens <= rate * burstDuration
	updated time.Duration
}

// SetRate changes the limit. A change cancels the debt, so that a raised limit takes effect at once.
func (b *TokenBucket) SetRate(perSecond int, now time.Duration) {
	if rate := float64(perSecond); rate != b.rate {
		*b = TokenBucket{rate: rate, updated: now}
	}
}

// Delay returns how long the next request has to wait; 0 if it may go now.
func (b *TokenBucket) Delay(now time.Duration) time.Duration {
	b.refill(now)
	if b.tokens >= 0 {
		return 0
	}
	return time.Duration(-b.tokens/b.rate*float64(time.Second)) + 1
}

// Spend takes tokens, whether or not there are enough.
func (b *TokenBucket) Spend(cost float64, now time.Duration) {
	if b.rate > 0 {
		b.refill(now)
		b.tokens -= cost
	}
}

// maxOverdraft is how long it may take to repay the debt that Overdraw leaves.
const maxOverdraft = time.Minute

// Overdraw takes tokens for a request that could not wait for them. It forgives the debt beyond maxOverdraft, which
// would grow without bound while such requests alone exceed the limit.
func (b *TokenBucket) Overdraw(cost float64, now time.Duration) {
	b.Spend(cost, now)
	b.tokens = max(b.tokens, -b.rate*maxOverdraft.Seconds())
}

func (b *TokenBucket) refill(now time.Duration) {
	if now > b.updated {
		b.tokens = min(b.tokens+b.rate*(now-b.updated).Seconds(), b.rate*burstDuration.Seconds())
		b.updated = now
	}
}
