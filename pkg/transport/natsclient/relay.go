package natsclient

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	client "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/drey-sampler/drey/pkg/transport"
)

// The relay gives access to JetStream to parties that must not damage each other's objects. Subject permissions cannot
// do that: whoever may store an object may also overwrite the metadata of any other, and the server sends the reply to
// a JetStream request to whichever subject the requester names. The relay reads on a party's behalf, stores an object
// only under the digest of its bytes, and replies only to the party's own inbox.

// relayRoot begins the subjects of the relay. The party, a verb and the verb's arguments follow.
const relayRoot = "drey.relay."

// The verbs of the relay, with their arguments.
const (
	apiVerb   = "api"   // a read-only subject of the JetStream API
	chunkVerb = "chunk" // DIGEST.UPLOAD: append the payload to an upload
	storeVerb = "store" // DIGEST.UPLOAD: make an upload an object in Inputs; the payload is its size
	renewVerb = "renew" // DIGEST: refresh the put time of an object in Inputs
)

// maxRelayed is the number of requests that a relay handles at once.
const maxRelayed = 64

// RelaySubjects returns the subjects on which a party with Config.Relayed must be allowed to publish.
func RelaySubjects(party transport.PartyID) string { return relayPrefix(party) + ">" }

// RelayReadSubjects returns those of RelaySubjects that suffice for reading.
func RelayReadSubjects(party transport.PartyID) string { return relayPrefix(party) + apiVerb + ".>" }

func relayPrefix(party transport.PartyID) string { return relayRoot + string(party) + "." }

// Relay serves connections with Config.Relayed, over a connection of its own, until stop is called. Several relays
// share the requests.
func Relay(ctx context.Context, cfg Config) (stop func() error, err error) {
	c, err := connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	requests, err := c.conn.QueueSubscribeSync(relayRoot+">", servers)
	if err == nil {
		err = flush(ctx, c.conn)
	}
	if err != nil {
		return nil, errors.Join(fault("relay", err), c.Close())
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var serving sync.WaitGroup
	serving.Go(func() { c.serveRelay(ctx, requests) })
	return func() error {
		cancel()
		serving.Wait()
		return c.Close()
	}, nil
}

func (c *connection) serveRelay(ctx context.Context, requests *client.Subscription) {
	var busy sync.WaitGroup
	defer busy.Wait()
	free := make(chan struct{}, maxRelayed)
	for {
		msg, err := requests.NextMsgWithContext(ctx)
		if errors.Is(err, client.ErrSlowConsumer) { // the senders of the dropped requests time out
			continue
		}
		if err != nil {
			return
		}
		free <- struct{}{}
		busy.Go(func() {
			defer func() { <-free }()
			c.relay(ctx, msg)
		})
	}
}

// relayReply is the reply to an upload, and to any request that fails. It has the form of a JetStream API response.
type relayReply struct {
	Error *jetstream.APIError `json:"error,omitempty"`
}

// relay handles one request.
func (c *connection) relay(ctx context.Context, msg *client.Msg) {
	words := strings.SplitN(strings.TrimPrefix(msg.Subject, relayRoot), ".", 3)
	if len(words) < 3 || !strings.HasPrefix(msg.Reply, inboxes+words[0]+".") {
		return
	}
	party, verb, arguments := words[0], words[1], words[2]
	reply := &client.Msg{Data: []byte("{}")}
	var err error
	if verb == apiVerb {
		reply, err = c.relayRead(ctx, arguments, msg.Data)
	} else {
		err = (&objects{c, transport.Inputs}).relayUpload(ctx, party, verb, arguments, msg.Data)
	}
	if err != nil {
		problem := &jetstream.APIError{Code: http.StatusServiceUnavailable, Description: err.Error()}
		if transport.KindOf(err) == transport.Invalid {
			problem.Code = http.StatusBadRequest
		}
		text, _ := json.Marshal(relayReply{problem}) // numbers and strings always encode
		reply = &client.Msg{Data: text}
	}
	_ = c.conn.PublishMsg(&client.Msg{Subject: msg.Reply, Header: reply.Header, Data: reply.Data}) // else the sender times out
}

// relayedReads lists the subjects of the JetStream API that the relay forwards.
var relayedReads = func() []string {
	out := []string{"STREAM.MSG.GET." + stream(transport.Events)}
	for _, b := range transport.Buckets() {
		name := "OBJ_" + b.String()
		out = append(out, "STREAM.INFO."+name, "STREAM.MSG.GET."+name, "DIRECT.GET."+name)
	}
	return out
}()

// relayRead forwards a request for a stream's description or one of its messages.
func (c *connection) relayRead(ctx context.Context, subject string, request []byte) (*client.Msg, error) {
	if !slices.Contains(relayedReads, subject) {
		return nil, transport.Errorf(transport.Invalid, "relay", "%.80s is not relayed", subject)
	}
	if len(request) > 0 { // drop any other fields, which could ask for a batch
		var w wanted
		err := json.Unmarshal(request, &w)
		if err == nil {
			request, err = json.Marshal(w)
		}
		if err != nil {
			return nil, transport.Errorf(transport.Invalid, "relay", "%w", err)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, replyTime)
	defer cancel()
	return c.conn.RequestWithContext(ctx, c.api+subject, request)
}

// relayUpload performs one step of a party's upload.
func (o *objects) relayUpload(ctx context.Context, party, verb, arguments string, payload []byte) error {
	text, _, _ := strings.Cut(arguments, ".")
	name, err := hex.DecodeString(text)
	if err != nil || len(name) != len(transport.Digest{}) {
		return transport.Errorf(transport.Invalid, "relay", "%.80q is not a digest", text)
	}
	// Deleting an object purges the chunks under its NUID, so no two parties or digests may share one.
	sum := sha256.Sum256([]byte(party + "." + arguments))
	nuid := hex.EncodeToString(sum[:16])
	switch {
	case verb == chunkVerb && len(payload) <= partSize:
		ctx, cancel := context.WithTimeout(ctx, replyTime)
		defer cancel()
		_, err := o.c.js.Publish(ctx, o.chunkSubject(nuid), payload)
		return err
	case verb == storeVerb:
		size, err := strconv.ParseUint(string(payload), 10, 64)
		if err != nil || size > uint64(transport.MaxObject) {
			return transport.Errorf(transport.Invalid, "relay", "%.80q is not the size of an object", payload)
		}
		return o.storeVerified(ctx, transport.Digest(name), nuid, size)
	case verb == renewVerb:
		info, err := o.find(ctx, transport.Digest(name))
		if err == nil && !o.renew(ctx, info) {
			err = errors.New("the object has changed")
		}
		return err
	}
	return transport.Errorf(transport.Invalid, "relay", "cannot %.80s %d bytes", verb, len(payload))
}

// storeVerified makes the chunks under a NUID an object, if they have the given digest and size. The chunks of an
// object that it replaces are left to Idle.
func (o *objects) storeVerified(ctx context.Context, name transport.Digest, nuid string, size uint64) error {
	ctx, cancel := context.WithTimeout(ctx, verifyTime(size))
	defer cancel()
	info := jetstream.ObjectInfo{ObjectMeta: objectMeta(name), Bucket: o.bucket.String(), NUID: nuid, Size: size}
	hash, read := sha256.New(), uint64(0)
	err := o.parts(ctx, &info, func(part []byte) error {
		hash.Write(part)
		info.Chunks, read = info.Chunks+1, read+uint64(len(part))
		return nil
	})
	switch {
	case err != nil:
		return err
	case read < size:
		return errors.New("a part of the upload is missing")
	case read > size || transport.Digest(hash.Sum(nil)) != name:
		return transport.Errorf(transport.Invalid, "relay", "the upload does not have the digest %s", name)
	}
	info.Digest = jetstream.GetObjectDigestValue(hash)
	return o.write(ctx, &about{ObjectInfo: info, subject: o.subjectAbout(name)})
}

// verifyTime limits the verification of an upload. It allows for a loaded server that reads only 4 MiB a second.
func verifyTime(size uint64) time.Duration { return 2*replyTime + time.Duration(size>>22)*time.Second }
