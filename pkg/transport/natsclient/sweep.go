package natsclient

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
	"time"

	client "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/drey-sampler/drey/pkg/transport"
)

// about is an object's metadata: the last message on its metadata subject.
type about struct {
	jetstream.ObjectInfo
	subject  string
	sequence uint64
	time     time.Time
}

// write publishes an object's metadata by compare-and-swap. It fails if the metadata changed since it was read, because
// the object may have been deleted or replaced. Metadata that was not read from the stream is written unconditionally.
func (o *objects) write(ctx context.Context, a *about) error {
	text, err := json.Marshal(a.ObjectInfo)
	if err != nil {
		return err
	}
	msg := client.NewMsg(a.subject)
	msg.Header.Set(jetstream.MsgRollup, jetstream.MsgRollupSubject) // replace the previous message
	msg.Data = text
	var options []jetstream.PublishOpt
	if a.sequence != 0 {
		options = append(options, jetstream.WithExpectLastSequencePerSubject(a.sequence))
	}
	_, err = o.c.js.PublishMsg(ctx, msg, options...)
	return err
}

// renew refreshes an object's put time. If it returns false, the object must be put again.
func (o *objects) renew(ctx context.Context, a *about) bool {
	if o.c.relayed != "" {
		return o.bucket == transport.Inputs && o.c.askRelay(ctx, renewVerb, a.Name, nil, replyTime) == nil
	}
	ctx, release := o.c.refusable(ctx, a.subject)
	defer release()
	ctx, cancel := context.WithTimeout(ctx, replyTime)
	defer cancel()
	return o.write(ctx, a) == nil
}

// Idle implements transport.Sweeper.
func (c *connection) Idle(ctx context.Context, b transport.Bucket, before time.Time) ([]transport.Digest, error) {
	o := &objects{c, b}
	stream, err := c.js.Stream(ctx, "OBJ_"+b.String())
	if err != nil {
		return nil, fault("look for idle objects", err)
	}
	parts, err := o.parted(ctx, stream) // list parts before metadata, which a Put writes last
	if err != nil {
		return nil, fault("look for idle objects", err)
	}
	all, err := o.all(ctx, stream)
	if err != nil {
		return nil, fault("look for idle objects", err)
	}
	var out []transport.Digest
	for _, a := range all {
		delete(parts, a.NUID)
		if !a.time.Before(before) {
			continue
		}
		if a.Deleted {
			err = stream.Purge(ctx, jetstream.WithPurgeSubject(a.subject), jetstream.WithPurgeSequence(a.sequence+1))
			if err != nil {
				return nil, fault("forget a removed object", err)
			}
		} else if name, err := hex.DecodeString(a.Name); err == nil && len(name) == len(transport.Digest{}) {
			out = append(out, transport.Digest(name))
		}
	}
	return out, o.dropParts(ctx, stream, parts, before)
}

// parted returns the subjects of the parts of objects, by the object's NUID.
func (o *objects) parted(ctx context.Context, stream jetstream.Stream) (map[string]string, error) {
	chunks := "$O." + o.bucket.String() + ".C."
	info, err := stream.Info(ctx, jetstream.WithSubjectFilter(chunks+">"))
	if err != nil {
		return nil, err
	}
	out := map[string]string{}
	for subject := range info.State.Subjects {
		out[strings.TrimPrefix(subject, chunks)] = subject
	}
	return out, nil
}

// dropParts removes the orphaned parts of interrupted uploads.
func (o *objects) dropParts(ctx context.Context, stream jetstream.Stream, parts map[string]string, before time.Time) error {
	for _, subject := range parts {
		last, err := stream.GetLastMsgForSubject(ctx, subject)
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			continue
		}
		if err == nil && last.Time.Before(before) {
			err = stream.Purge(ctx, jetstream.WithPurgeSubject(subject))
		}
		if err != nil {
			return fault("remove the remains of an object", err)
		}
	}
	return nil
}

// all returns the metadata of all objects, including deleted ones.
func (o *objects) all(ctx context.Context, stream jetstream.Stream) (out []*about, err error) {
	consumer, err := stream.OrderedConsumer(ctx, jetstream.OrderedConsumerConfig{
		FilterSubjects: []string{"$O." + o.bucket.String() + ".M.>"}, DeliverPolicy: jetstream.DeliverLastPerSubjectPolicy,
	})
	if err != nil {
		return nil, err
	}
	left := consumer.CachedInfo().NumPending
	if left == 0 {
		return nil, nil
	}
	messages, err := consumer.Messages()
	if err != nil {
		return nil, err
	}
	defer messages.Stop()
	for left > 0 {
		msg, err := messages.Next(jetstream.NextContext(ctx))
		if err != nil {
			return nil, err
		}
		at, err := msg.Metadata()
		if err != nil {
			return nil, err
		}
		a := &about{subject: msg.Subject(), sequence: at.Sequence.Stream, time: at.Timestamp}
		if err := json.Unmarshal(msg.Data(), &a.ObjectInfo); err != nil {
			return nil, err
		}
		out, left = append(out, a), at.NumPending
	}
	return out, nil
}

// Drop implements transport.Sweeper.
func (c *connection) Drop(ctx context.Context, b transport.Bucket, name transport.Digest, before time.Time) error {
	o := &objects{c, b}
	a, err := o.find(ctx, name)
	if errors.Is(err, jetstream.ErrObjectNotFound) || err == nil && !a.time.Before(before) {
		return nil
	}
	if err != nil {
		return fault("drop", err)
	}
	stream, err := c.js.Stream(ctx, "OBJ_"+b.String())
	if err != nil {
		return fault("drop", err)
	}
	a.Deleted, a.Size, a.Chunks, a.Digest = true, 0, 0, ""
	if err = o.write(ctx, a); err == nil {
		err = stream.Purge(ctx, jetstream.WithPurgeSubject(o.chunkSubject(a.NUID)))
	}
	if err == nil || overtaken(err) { // it was put again just now
		return nil
	}
	return fault("drop", err)
}

// overtaken reports whether a compare-and-swap publish lost a race. Clustered servers use a second error code for this.
func overtaken(err error) bool {
	var api *jetstream.APIError
	return errors.As(err, &api) && (api.ErrorCode == jetstream.JSErrCodeStreamWrongLastSequence || api.ErrorCode == jetstream.JSErrCodeStreamWrongLastSequenceConstant)
}

// subjectAbout returns the subject of an object's metadata.
func (o *objects) subjectAbout(name transport.Digest) string {
	return "$O." + o.bucket.String() + ".M." + base64.URLEncoding.EncodeToString([]byte(name.String()))
}
