package s3

import (
	"cmp"
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/middleware"
)

// incompleteReplyError names what a reply with a successful status lacks. The SDK takes an empty body for a result whose fields
// are all unset, but a proxy sends one too, and so does a store that fails after it has sent the status.
type incompleteReplyError string

func (e incompleteReplyError) Error() string {
	return fmt.Sprintf("the reply has a successful status but no %s, so the store or a proxy in front of it has failed", string(e))
}

// RetryableError makes the SDK repeat the request.
func (incompleteReplyError) RetryableError() bool { return true }

// requireResults fails each attempt whose reply lacks the result of its request.
func requireResults(stack *middleware.Stack) error {
	check := func(ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler) (
		middleware.DeserializeOutput, middleware.Metadata, error) {
		out, metadata, err := next.HandleDeserialize(ctx, in)
		if err != nil {
			return out, metadata, err
		}
		if err = checkResult(out.Result); err != nil {
			if object, ok := out.Result.(*s3.GetObjectOutput); ok {
				_ = object.Body.Close() // the reply is discarded
			}
		}
		return out, metadata, err
	}
	return stack.Deserialize.Add(middleware.DeserializeMiddlewareFunc("RequireResults", check), middleware.Before)
}

// checkResult returns an error unless a reply shows that the store has carried out the request. The reply to a deletion
// has no result: a later listing shows an object that has stayed.
func checkResult(result any) error {
	switch r := result.(type) {
	case *s3.GetObjectOutput:
		return requireField("ETag", r.ETag)
	case *s3.PutObjectOutput:
		return requireField("ETag", r.ETag)
	case *s3.UploadPartOutput:
		return requireField("ETag", r.ETag)
	case *s3.CreateMultipartUploadOutput:
		return requireField("UploadId", r.UploadId)
	case *s3.CompleteMultipartUploadOutput:
		return requireField("CompleteMultipartUploadResult", cmp.Or(r.Key, r.ETag))
	case *s3.ListMultipartUploadsOutput:
		if r.IsTruncated == nil {
			return requireField("ListMultipartUploadsResult", r.Bucket)
		}
	case *s3.ListObjectsV2Output:
		if r.IsTruncated == nil {
			return incompleteReplyError("ListBucketResult with IsTruncated")
		}
		if *r.IsTruncated {
			return requireField("NextContinuationToken for a truncated listing", r.NextContinuationToken)
		}
	}
	return nil
}

func requireField(name string, value *string) error {
	if aws.ToString(value) == "" {
		return incompleteReplyError(name)
	}
	return nil
}
