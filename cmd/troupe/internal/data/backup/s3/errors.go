package s3

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// ErrPreconditionFailed means that a conditional request failed because the object's ETag or existence was not as expected.
var ErrPreconditionFailed = errors.New("the S3 object was changed by another writer")

// ErrIncompleteListing means that a listing lacks an object that is known to exist.
var ErrIncompleteListing = errors.New("the store's listing lacks an object that exists. " +
	"Check that the S3 endpoint does not name the bucket, and that no proxy caches listings")

// operation is a kind of request to the store, with the permissions that the manual lists for it.
type operation struct {
	name        string
	permissions string
	// kmsPermissions are needed on the key of a bucket with SSE-KMS.
	kmsPermissions string
}

var (
	// Without s3:ListBucket, S3 answers a request for a missing object with AccessDenied instead of NoSuchKey.
	opRead = operation{name: "read", permissions: "s3:GetObject, and s3:ListBucket if the object does not exist", kmsPermissions: "kms:Decrypt"}
	// A multipart upload decrypts its data key for each part.
	opWrite        = operation{name: "write", permissions: "s3:PutObject", kmsPermissions: "kms:GenerateDataKey and kms:Decrypt"}
	opList         = operation{name: "list", permissions: "s3:ListBucket"}
	opRemove       = operation{name: "remove", permissions: "s3:DeleteObject"}
	opListUploads  = operation{name: "list uploads to", permissions: "s3:ListBucketMultipartUploads"}
	opAbortUploads = operation{name: "abort uploads to", permissions: "s3:AbortMultipartUpload"}
)

// missingPermissions names what the store's refusal of the operation shows to be missing. S3 has the same code for a
// refusal by KMS, so only its message tells the two apart.
func (o operation) missingPermissions(message string) string {
	if o.kmsPermissions != "" && strings.Contains(message, "kms:") {
		return o.kmsPermissions + " on the bucket's key"
	}
	return o.permissions
}

func (b *Bucket) toPathError(op operation, name string, err error) error {
	if err == nil {
		return nil
	}
	return &fs.PathError{Op: op.name, Path: strings.TrimSuffix(b.String()+"/"+name, "/"), Err: err}
}

// statusOf returns the HTTP status of a failed request, or 0 if it got no response.
func statusOf(err error) int {
	if failed, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		return failed.HTTPStatusCode()
	}
	return 0
}

// regionOf returns the bucket's region, if the store's refusal names it.
func regionOf(err error) string {
	if failed, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		return failed.Response.Header.Get("X-Amz-Bucket-Region")
	}
	return ""
}

// codeOf returns the store's error code and message, if it has sent them.
func codeOf(err error) (code, message string) {
	if answer, ok := errors.AsType[smithy.APIError](err); ok {
		return answer.ErrorCode(), answer.ErrorMessage()
	}
	return "", ""
}

// explain converts an error of the SDK to one that has the remedy, and no credentials.
func (c connection) explain(op operation, err error) error {
	code, message := codeOf(err)
	switch {
	case err == nil:
		return nil
	case code == "NoSuchKey" && op == opRead:
		return fs.ErrNotExist
	case statusOf(err) == http.StatusPreconditionFailed:
		return ErrPreconditionFailed
	case errors.Is(err, context.Canceled):
		return context.Canceled
	case code == "":
		return errors.New(c.redact(err.Error()))
	}
	text := c.redact(strings.TrimRight(code+": "+message, ".: "))
	switch region := regionOf(err); {
	case region != "" && region != c.region:
		return fmt.Errorf("%s. The bucket is in %q: set AWS_REGION to that region", text, region)
	case code == "NotFound": // the SDK's code for a 404 without one
		return fmt.Errorf("%s. This 404 does not say NoSuchKey, so it may come from a proxy or a wrong endpoint", text)
	case code == "AccessDenied":
		return accessDeniedError(fmt.Sprintf("%s. Grant %s to %s", text, op.missingPermissions(message), c.identity))
	case statusOf(err) == http.StatusForbidden, strings.Contains(code, "Token"):
		return fmt.Errorf("%s. The request was signed with %s", text, c.identity)
	}
	return errors.New(text)
}

// minSecretLength keeps ordinary words from being redacted.
const minSecretLength = 8

// redact removes the credentials from a text, because a store or a proxy may echo what it was sent.
func (c connection) redact(text string) string {
	for _, secret := range []string{c.credentials.SessionToken, c.credentials.SecretAccessKey, c.credentials.AccessKeyID} {
		if len(secret) >= minSecretLength {
			text = strings.ReplaceAll(text, secret, "[redacted]")
		}
	}
	return text
}

// accessDeniedError is fs.ErrPermission with the store's text.
type accessDeniedError string

func (e accessDeniedError) Error() string { return string(e) }
func (e accessDeniedError) Unwrap() error { return fs.ErrPermission }
