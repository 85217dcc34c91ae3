// Package blind lets two servers find out whether they have the same secret, and nothing else.
//
// A hash of the secret would let whoever sees it test guesses offline. So this is the Diffie-Hellman private equality test,
// on P-256. H maps a secret to a point, and a and b are random scalars that are used once:
//
//	asker, with x                        answerer, with y
//	  a·H(x)                      ->
//	                              <-     b·H(y), and a hash of b·a·H(x)
//	  compares that hash with the one of a·b·H(y)
//
// An eavesdropper and the answerer learn nothing. The asker learns whether x equals y: one guess for each answer.
package blind

import (
	"crypto/ecdh"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
)

// coordinateSize is the size of a point's x coordinate, which stands for the point: multiples of P and -P have the same x.
const coordinateSize = 32

// Value is a secret that is prepared for comparisons.
type Value struct{ point *ecdh.PublicKey }

// NewValue prepares a secret. The time that it takes depends on the secret, so keep the result.
func NewValue(secret string) Value {
	x := sha256.Sum256([]byte("troupe blind comparison 1\n" + secret))
	for { // every second x is on the curve
		if point, err := pointAt(x[:]); err == nil {
			return Value{point}
		}
		x = sha256.Sum256(x[:])
	}
}

func pointAt(coordinate []byte) (*ecdh.PublicKey, error) {
	const compressed, uncompressed = 2, 4 // the prefixes of SEC 1
	x, y := elliptic.UnmarshalCompressed(elliptic.P256(), slices.Concat([]byte{compressed}, coordinate))
	if x == nil {
		return nil, errors.New("not a point of P-256")
	}
	return ecdh.P256().NewPublicKey(slices.Concat([]byte{uncompressed}, coordinate, y.FillBytes(make([]byte, coordinateSize))))
}

func multiply(scalar *ecdh.PrivateKey, coordinate []byte) ([]byte, error) {
	point, err := pointAt(coordinate)
	if err != nil {
		return nil, err
	}
	return scalar.ECDH(point)
}

// Question is the asker's side of one comparison.
type Question struct {
	Message []byte // for the other side's Answer
	scalar  *ecdh.PrivateKey
}

// Ask begins a comparison.
func (v Value) Ask() (Question, error) {
	scalar, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		return Question{}, err
	}
	message, err := scalar.ECDH(v.point)
	return Question{message, scalar}, err
}

// Answer returns the answer to a Question's message.
func (v Value) Answer(message []byte) ([]byte, error) {
	own, err := v.Ask()
	if err != nil {
		return nil, err
	}
	both, err := multiply(own.scalar, message)
	if err != nil {
		return nil, fmt.Errorf("invalid question: %w", err)
	}
	proof := sha256.Sum256(both)
	return slices.Concat(own.Message, proof[:]), nil
}

// Equal reports whether the side that has answered has the same secret.
func (q Question) Equal(answer []byte) (bool, error) {
	if len(answer) != coordinateSize+sha256.Size {
		return false, fmt.Errorf("invalid answer of %d bytes", len(answer))
	}
	both, err := multiply(q.scalar, answer[:coordinateSize])
	if err != nil {
		return false, fmt.Errorf("invalid answer: %w", err)
	}
	proof := sha256.Sum256(both)
	return hmac.Equal(proof[:], answer[coordinateSize:]), nil
}
