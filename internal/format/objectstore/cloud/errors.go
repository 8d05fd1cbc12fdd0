package cloud

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"

	"github.com/drey-sampler/drey/internal/format/objectstore"
)

// serviceError is an error in a user's terms. It matches kind, one of the errors that objectstore.Service lists, or nil.
type serviceError struct {
	kind error
	text string
}

func (e *serviceError) Error() string { return e.text }
func (e *serviceError) Unwrap() error { return e.kind }

// responseOf returns the status and the headers of the response that caused an error, or 0 and nil.
func responseOf(err error) (int, http.Header) {
	var e *awshttp.ResponseError
	if !errors.As(err, &e) || e.Response == nil || e.Response.Response == nil {
		return 0, nil
	}
	return e.Response.StatusCode, e.Response.Header
}

// explain shortens an error of the SDK, which lists operations, attempts and request IDs before the reason.
func explain(ctx context.Context, err error) error {
	var (
		own     *serviceError
		timeout stalled
		network *url.Error
		api     interface {
			ErrorCode() string
			ErrorMessage() string
		}
	)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.As(err, &own):
		return own
	case errors.As(err, &timeout):
		return timeout
	case errors.As(err, &network):
		return fmt.Errorf("no connection to the server: %w", network.Err)
	case !errors.As(err, &api):
		return err
	}
	reason := api.ErrorCode()
	if m := api.ErrorMessage(); m != "" && m != reason {
		reason += ": " + m
	}
	switch status, _ := responseOf(err); {
	case api.ErrorCode() == "NoSuchBucket":
		return errors.New("no such bucket")
	case status == http.StatusNotFound && api.ErrorCode() != "NoSuchUpload":
		return &serviceError{fs.ErrNotExist, "no such object"}
	case status == http.StatusForbidden, status == http.StatusUnauthorized:
		return &serviceError{fs.ErrPermission, fmt.Sprintf("access denied: check the credentials and their permissions (%s)", reason)}
	case status == http.StatusPreconditionFailed, api.ErrorCode() == "ConditionalRequestConflict":
		return objectstore.ErrChanged
	default:
		return fmt.Errorf("the server answered with status %d (%s)", status, reason)
	}
}
