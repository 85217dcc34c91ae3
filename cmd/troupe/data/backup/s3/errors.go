package s3

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"

	"github.com/minio/minio-go/v7"
)

// ErrPreconditionFailed means that a conditional request failed because the object's ETag or existence was not as expected.
var ErrPreconditionFailed = errors.New("the S3 object was changed by another writer")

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

// toPathError converts an error of the MinIO client to an *fs.PathError whose text has no credentials.
func (b *Bucket) toPathError(op operation, name string, err error) error {
	if err == nil {
		return nil
	}
	switch answer, _ := errors.AsType[minio.ErrorResponse](err); {
	case answer.Code == minio.NoSuchKey:
		err = fs.ErrNotExist
	case answer.StatusCode == http.StatusPreconditionFailed:
		err = ErrPreconditionFailed
	case errors.Is(err, context.Canceled):
		err = context.Canceled
	case answer.Code != "":
		err = b.onErrorResponse(op, answer)
	default:
		err = errors.New(b.provider.secrets.redact(err.Error()))
	}
	return &fs.PathError{Op: op.name, Path: strings.TrimSuffix(b.String()+"/"+name, "/"), Err: err}
}

// onErrorResponse adds the remedy to the store's error. If the store has rejected the credentials, the next request gets
// new ones, because they may have been revoked or rotated before their expiry.
func (b *Bucket) onErrorResponse(op operation, answer minio.ErrorResponse) error {
	text := b.provider.secrets.redact(answer.Code + ": " + answer.Error())
	sentence := strings.TrimSuffix(text, ".")
	switch answer.Code {
	case minio.AccessDenied:
		return accessDeniedError(fmt.Sprintf("%s. Grant %s. The credentials are from %s", sentence, op.missingPermissions(answer.Message), b.provider.source.Load()))
	case "ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired", "InvalidAccessKeyId", "SignatureDoesNotMatch":
		b.provider.latest.Store(nil)
		b.credentials.Expire()
		return fmt.Errorf("%s. The credentials are from %s", sentence, b.provider.source.Load())
	case "PermanentRedirect", minio.AuthorizationHeaderMalformed:
		if !b.hasRegion { // the client assumes us-east-1 if it may not ask for the region
			return fmt.Errorf("%s. Set AWS_REGION to the bucket's region, or grant s3:GetBucketLocation", sentence)
		}
	}
	return errors.New(text)
}

// accessDeniedError is fs.ErrPermission with the store's text.
type accessDeniedError string

func (e accessDeniedError) Error() string { return string(e) }
func (e accessDeniedError) Unwrap() error { return fs.ErrPermission }
