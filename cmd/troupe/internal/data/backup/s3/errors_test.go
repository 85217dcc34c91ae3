package s3

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

	"troupe/actors/config"
)

func TestAccessDenied_NamesThePermissionFromTheManual(t *testing.T) {
	manual, err := os.ReadFile("../../../../manual/backups.md")
	if err != nil {
		t.Fatal(err)
	}
	c := mock(t)
	b := c.open(setup{credentials: "[default]\n" + keys(secretKey+"-id")})
	read := func() error { _, err := c.signer(b); return err }
	write := func() error { return b.Put(t.Context(), "object", strings.NewReader("text")) }
	for permission, request := range map[string]func() error{
		"s3:GetObject":                  read,
		"s3:PutObject":                  write,
		"s3:ListBucket":                 func() error { return b.List(t.Context(), "", nil) },
		"s3:DeleteObject":               func() error { return b.Remove(t.Context(), "object") },
		"s3:ListBucketMultipartUploads": func() error { return b.AbortUploads(t.Context(), nil) },
		"kms:Decrypt":                   read,
		"kms:GenerateDataKey":           write,
	} {
		c.change(func() {
			c.refusing, c.refusal = "store", "<Code>AccessDenied</Code>"
			if strings.HasPrefix(permission, "kms:") {
				c.refusal += "<Message>User is not authorized to perform: " + permission + "</Message>"
			}
		})
		err := config.ExplainPermission(request())
		c.wantError(err, "Grant "+permission, `profile "default"`)
		if !errors.Is(err, fs.ErrPermission) || strings.Contains(err.Error(), "belongs to") {
			t.Errorf("got %v, want fs.ErrPermission without the owner of a local directory", err)
		}
		if !strings.Contains(string(manual), "`"+permission+"`") {
			t.Errorf("the manual lacks %s", permission)
		}
	}
}
