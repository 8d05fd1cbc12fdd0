package cloud

import (
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/drey-sampler/drey/internal/format/objectstore"
)

// A larger object than partSize is uploaded in parts, so that a retry repeats only one. Both services take at most
// maxParts, of at least 5 MiB. S3 takes at most maxSingleSize in one request.
const (
	partSize      = 16 << 20
	maxParts      = 10_000
	maxSingleSize = 5e9
)

// abortTimeout limits the attempt to discard the parts of a failed upload.
const abortTimeout = 5 * time.Second

// checksum returns the value of Content-MD5, with which the server detects a damaged upload.
func checksum(content *io.SectionReader) (*string, error) {
	h := md5.New()
	_, err := io.Copy(h, rewound(content))
	return aws.String(base64.StdEncoding.EncodeToString(h.Sum(nil))), err
}

func rewound(r *io.SectionReader) *io.SectionReader { return io.NewSectionReader(r, 0, r.Size()) }

// Write does without multipart uploads and conditional writes where a server lacks them.
func (s *service) Write(ctx context.Context, at objectstore.Location, content *io.SectionReader, exclusive bool) error {
	if content.Size() > partSize && !exclusive {
		// Parts also need permissions of their own, such as kms:Decrypt, which a small probe does not test.
		err := s.writeParts(ctx, at, content)
		if err == nil || ctx.Err() != nil || errors.Is(err, objectstore.ErrUnavailable) || content.Size() > maxSingleSize {
			return err
		}
	}
	err := s.put(ctx, at, content, exclusive)
	if !exclusive || !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	switch _, statErr := s.Stat(ctx, at); {
	case statErr == nil:
		return fs.ErrExist
	case errors.Is(statErr, errors.ErrUnsupported): // the condition was not the cause, and only the first error says what is
		return err
	case !errors.Is(statErr, fs.ErrNotExist):
		return statErr
	}
	return s.put(ctx, at, content, false)
}

// put stores an object with a single request.
func (s *service) put(ctx context.Context, at objectstore.Location, content *io.SectionReader, exclusive bool) error {
	sum, err := checksum(content)
	if err != nil {
		return err
	}
	in := s3.PutObjectInput{Bucket: &at.Bucket, Key: &at.Key, ContentMD5: sum}
	if exclusive {
		in.IfNoneMatch = aws.String("*")
	}
	err = s.request(ctx, at, func(c *s3.Client, o option) error {
		in.Body = rewound(content)
		_, err := c.PutObject(ctx, &in, o)
		return err
	})
	if errors.Is(err, objectstore.ErrChanged) {
		return fs.ErrExist
	}
	return err
}

// writeParts makes a multipart upload.
func (s *service) writeParts(ctx context.Context, at objectstore.Location, content *io.SectionReader) error {
	u := &upload{service: s, at: at}
	err := s.request(ctx, at, func(c *s3.Client, o option) error {
		out, err := c.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: &at.Bucket, Key: &at.Key}, o)
		if err == nil {
			u.id = out.UploadId
		}
		return err
	})
	if err != nil {
		return err
	}
	if err = u.send(ctx, content); err != nil {
		u.abort(ctx)
	}
	return err
}

// upload is a multipart upload in progress.
type upload struct {
	*service
	at objectstore.Location
	id *string
}

// send uploads all parts and completes the object.
func (u *upload) send(ctx context.Context, content *io.SectionReader) error {
	size := max(partSize, (content.Size()+maxParts-1)/maxParts)
	parts := make([]types.CompletedPart, (content.Size()+size-1)/size)
	pending := make([]*types.CompletedPart, len(parts))
	for i := range parts {
		parts[i].PartNumber, pending[i] = aws.Int32(int32(i+1)), &parts[i]
	}
	err := objectstore.Each(ctx, pending, func(ctx context.Context, p *types.CompletedPart) error {
		offset := int64(*p.PartNumber-1) * size
		return u.sendPart(ctx, p, io.NewSectionReader(content, offset, min(size, content.Size()-offset)))
	})
	if err != nil {
		return err
	}
	return u.request(ctx, u.at, func(c *s3.Client, o option) error {
		_, err := c.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{Bucket: &u.at.Bucket, Key: &u.at.Key,
			UploadId: u.id, MultipartUpload: &types.CompletedMultipartUpload{Parts: parts}}, o)
		return err
	})
}

// sendPart uploads a part and records its ETag.
func (u *upload) sendPart(ctx context.Context, p *types.CompletedPart, content *io.SectionReader) error {
	sum, err := checksum(content)
	if err != nil {
		return err
	}
	return u.request(ctx, u.at, func(c *s3.Client, o option) error {
		out, err := c.UploadPart(ctx, &s3.UploadPartInput{Bucket: &u.at.Bucket, Key: &u.at.Key,
			UploadId: u.id, PartNumber: p.PartNumber, Body: rewound(content), ContentMD5: sum}, o)
		if err == nil {
			p.ETag = out.ETag
		}
		return err
	})
}

// abort discards the parts. If that fails too they stay, invisible, until the bucket's lifecycle rule removes them.
func (u *upload) abort(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
	defer cancel()
	_ = u.request(ctx, u.at, func(c *s3.Client, o option) error {
		_, err := c.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: &u.at.Bucket, Key: &u.at.Key, UploadId: u.id}, o)
		return err
	})
}

func (s *service) Delete(ctx context.Context, at objectstore.Location) error {
	err := s.request(ctx, at, func(c *s3.Client, o option) error {
		_, err := c.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &at.Bucket, Key: &at.Key}, o)
		return err
	})
	if errors.Is(err, fs.ErrNotExist) { // Cloud Storage reports it, S3 does not
		return nil
	}
	return err
}
