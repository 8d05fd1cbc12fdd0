package natsclient

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// partSize is an object's chunk size in bytes: large, yet below every server's message limit when base64-encoded.
const partSize = 512 << 10

// replyTime limits each request to a server. A dead server never replies, and its successor may be ready long before
// the caller's deadline.
const replyTime = 5 * time.Second

// objects is a JetStream object store.
type objects struct {
	c      *connection
	bucket transport.Bucket
}

func (c *connection) Objects(b transport.Bucket) transport.Objects { return &objects{c, b} }

func (o *objects) store(ctx context.Context) (jetstream.ObjectStore, error) {
	select {
	case <-o.c.done:
		return nil, errClosed("objects")
	default:
	}
	ctx, cancel := context.WithTimeout(ctx, replyTime)
	defer cancel()
	return o.c.js.ObjectStore(ctx, o.bucket.String())
}

func (o *objects) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	name := transport.DigestOf(data)
	if int64(len(data)) > transport.MaxObject {
		return name, transport.Errorf(transport.Invalid, "put", "an object of %d bytes, at most %d", len(data), transport.MaxObject)
	}
	if o.has(ctx, name, data) {
		return name, nil
	}
	if o.c.relayed != "" {
		return name, o.putRelayed(ctx, name, data)
	}
	store, err := o.store(ctx)
	if errors.Is(err, jetstream.ErrBucketNotFound) { // a server that lost its storage listens before Prepare has run again
		return name, transport.Errorf(transport.Unavailable, "put", "%w", err)
	}
	if err != nil {
		return name, fault("put", err)
	}
	// Put ends by purging the previous version and awaiting the reply, which a client without purge permission never
	// gets.
	ctx, release := o.c.refusable(ctx, "$JS.API.STREAM.PURGE.OBJ_"+o.bucket.String())
	defer release()
	if _, err := store.Put(ctx, objectMeta(name), bytes.NewReader(data)); err != nil {
		return name, fault("put", err)
	}
	return name, nil
}

func objectMeta(name transport.Digest) jetstream.ObjectMeta {
	return jetstream.ObjectMeta{Name: name.String(), Opts: &jetstream.ObjectMetaOptions{ChunkSize: partSize}}
}

// streamName returns the name of the stream that holds the objects.
func (o *objects) streamName() string { return "OBJ_" + o.bucket.String() }

// chunkSubject returns the subject of an object's chunks.
func (o *objects) chunkSubject(nuid string) string { return "$O." + o.bucket.String() + ".C." + nuid }

func (o *objects) Get(ctx context.Context, name transport.Digest, limit int64) ([]byte, error) {
	for last := ""; ; {
		info, err := o.look(ctx, name)
		if err != nil {
			return nil, fault("get object "+name.String(), err)
		}
		if info.Size > uint64(limit) {
			return nil, transport.Errorf(transport.Invalid, "get", "object %s has %d bytes, at most %d are accepted here", name, info.Size, limit)
		}
		data := make([]byte, 0, info.Size)
		err = o.parts(ctx, &info.ObjectInfo, func(part []byte) error {
			data = append(data, part...)
			return nil
		})
		if err != nil {
			return nil, fault("get object "+name.String(), err)
		}
		if transport.DigestOf(data) == name {
			return data, nil
		}
		if info.NUID == last { // otherwise it may have been replaced meanwhile, which removes the old parts
			return nil, transport.Errorf(transport.Corrupt, "get", "object %s is damaged in the NATS object store", name)
		}
		last = info.NUID
	}
}

// has reports whether the server stores exactly data under name, and if so refreshes its put time. It compares the
// bytes, because the stored digest is only a client's claim and the disk may have lost data since.
func (o *objects) has(ctx context.Context, name transport.Digest, data []byte) bool {
	info, err := o.find(ctx, name)
	if err != nil || info.Size != uint64(len(data)) {
		return false
	}
	err = o.parts(ctx, &info.ObjectInfo, func(part []byte) error {
		if !bytes.HasPrefix(data, part) {
			return errOther
		}
		data = data[len(part):]
		return nil
	})
	return err == nil && len(data) == 0 && o.renew(ctx, info)
}

// errOther aborts reading an object whose bytes differ.
var errOther = errors.New("other bytes")

// look is like find but briefly retries a missing object. A server that was suspended may still consider itself the
// leader and lack what the others have acknowledged meanwhile.
func (o *objects) look(ctx context.Context, name transport.Digest) (*about, error) {
	for pause := 50 * time.Millisecond; ; pause *= 2 {
		info, err := o.find(ctx, name)
		if !errors.Is(err, jetstream.ErrObjectNotFound) || pause > 400*time.Millisecond || transport.Glances(ctx) {
			return info, err
		}
		if concurrent.Sleep(ctx, pause) != nil {
			return nil, err
		}
	}
}

// find returns the named object's metadata.
func (o *objects) find(ctx context.Context, name transport.Digest) (*about, error) {
	subject := o.subjectAbout(name)
	msg, err := o.c.lead(ctx, o.streamName(), wanted{LastBySubject: subject})
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, jetstream.ErrObjectNotFound
	}
	if err != nil {
		return nil, err
	}
	info := &about{subject: subject, sequence: msg.Sequence, time: msg.Time}
	if err := json.Unmarshal(msg.Data, &info.ObjectInfo); err != nil {
		return nil, jetstream.ErrBadObjectMeta
	}
	if info.Deleted {
		return nil, jetstream.ErrObjectNotFound
	}
	return info, nil
}

// wanted selects a stream message: a subject's last, or its first from a sequence number on.
type wanted struct {
	LastBySubject string `json:"last_by_subj,omitempty"`
	Sequence      uint64 `json:"seq,omitempty"`
	NextBySubject string `json:"next_by_subj,omitempty"`
}

// answer is a message of a stream as its leader sends it.
type answer struct {
	Subject  string    `json:"subject"`
	Sequence uint64    `json:"seq"`
	Time     time.Time `json:"time"`
	Data     []byte    `json:"data"`
}

// lead requests a message from the stream's leader. Object stores allow direct reads, so the NATS client would ask any
// replica, including a stale one.
func (c *connection) lead(ctx context.Context, stream string, w wanted) (*answer, error) {
	select {
	case <-c.done:
		return nil, errClosed("objects")
	default:
	}
	text, err := json.Marshal(w)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, replyTime)
	defer cancel()
	reply, err := c.conn.RequestWithContext(ctx, c.api+"STREAM.MSG.GET."+stream, text)
	if err != nil {
		return nil, err
	}
	var out struct {
		Message *answer             `json:"message"`
		Error   *jetstream.APIError `json:"error"`
	}
	switch err := json.Unmarshal(reply.Data, &out); {
	case err != nil:
		return nil, err
	case out.Error != nil && out.Error.ErrorCode == jetstream.JSErrCodeMessageNotFound:
		return nil, jetstream.ErrMsgNotFound
	case out.Error != nil:
		return nil, out.Error
	case out.Message == nil:
		return nil, jetstream.ErrInvalidJetStreamResponse
	}
	return out.Message, nil
}

// parts calls f with each chunk of an object. It avoids the NATS client's reader, which creates a consumer: that
// permission would let a party have the server send messages on other parties' subjects. Chunks are read from any
// replica, several times faster than the leader's JSON replies, with the leader as fallback. If chunks are lost it
// returns early without an error.
func (o *objects) parts(ctx context.Context, info *jetstream.ObjectInfo, f func([]byte) error) error {
	once, cancel := context.WithTimeout(ctx, replyTime)
	stream, err := o.c.js.Stream(once, o.streamName())
	cancel()
	if err != nil {
		return err
	}
	subject := o.chunkSubject(info.NUID)
	for after, read := uint64(0), uint64(0); read < info.Size; {
		part, err := o.part(ctx, stream, subject, after)
		for pause := firstAgain; read > 0 && pause <= lastAgain && outage(err); pause *= 2 { // retry, to keep the parts already read
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return ctx.Err()
			case <-o.c.done:
				return errClosed("objects")
			}
			part, err = o.part(ctx, stream, subject, after)
		}
		if errors.Is(err, jetstream.ErrMsgNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := f(part.Data); err != nil {
			return err
		}
		read, after = read+uint64(len(part.Data)), part.Sequence
	}
	return nil
}

// Backoff for retrying a chunk while servers do not reply: 12.7 s in total, plus the time of the requests.
const (
	firstAgain = 100 * time.Millisecond
	lastAgain  = 6400 * time.Millisecond
)

// outage reports whether an error is transient.
func outage(err error) bool {
	return err != nil && !errors.Is(err, jetstream.ErrMsgNotFound) && transport.KindOf(fault("", err)) == transport.Unavailable
}

// part returns the first message of a subject after a sequence number.
func (o *objects) part(ctx context.Context, stream jetstream.Stream, subject string, after uint64) (*answer, error) {
	once, cancel := context.WithTimeout(ctx, replyTime)
	defer cancel()
	msg, err := stream.GetMsg(once, after+1, jetstream.WithGetMsgSubject(subject))
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return o.c.lead(ctx, o.streamName(), wanted{Sequence: after + 1, NextBySubject: subject})
	}
	if err != nil {
		return nil, err
	}
	return &answer{Sequence: msg.Sequence, Data: msg.Data}, nil
}

func (o *objects) Delete(ctx context.Context, name transport.Digest) error {
	store, err := o.store(ctx)
	if err != nil {
		return fault("delete", err)
	}
	if err := store.Delete(ctx, name.String()); err != nil && !errors.Is(err, jetstream.ErrObjectNotFound) {
		return fault("delete object "+name.String(), err)
	}
	return nil
}
