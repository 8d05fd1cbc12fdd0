package dashboard

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Visitor is who looks at a page.
type Visitor struct {
	Name   string `json:"name"`   // of whose credentials let them in; "" where nobody needs any
	Change bool   `json:"change"` // may do something with runs, not only look
}

// Doors let people in who have a link, and keep them in for a session. Both are kept as objects that all coordinators have, so that a session outlives the
// coordinator that began it. An object does not say the secret that opens it, which is random: its digest and that secret make the key that a person has.
type Doors struct {
	objects transport.Objects
	again   bool // a link may be used more than once

	entering sync.Mutex // held while somebody enters, for a link is good for once
	mu       sync.Mutex // guards the field below
	known    map[string]pass
}

// pass is a session that was found good.
type pass struct {
	ticket ticket
	at     time.Time // when it was looked up last
	put    time.Time // when its object was put last, as far as is known
}

// ticket is the content of an object.
type ticket struct {
	Drey   string  `json:"drey"` // what it is for
	Proof  []byte  `json:"proof"`
	Who    Visitor `json:"who"`
	Expire int64   `json:"expires"` // s since 1970
}

// What tickets are for.
const (
	aLink    = "page link"
	aSession = "page session"
)

// Times of links and sessions.
const (
	linkTime    = 15 * time.Minute
	sessionTime = 30 * 24 * time.Hour
	// trustTime is how long a session is taken for good without a look at its object, which somebody may have removed.
	trustTime = time.Minute
	// renewTime is after which a session that is used is put again: coordinators remove objects of this bucket that nobody has put for six hours.
	renewTime = time.Hour
)

// NewDoors returns doors whose links are good for once, or as often as one likes.
func NewDoors(objects transport.Objects, again bool) *Doors {
	return &Doors{objects: objects, again: again, known: map[string]pass{}}
}

const (
	secretBytes = 16
	mostTicket  = 4096 // bytes
)

// errShut is what somebody hears whose key opens nothing.
var errShut = errors.New("this link has expired or was already used: ask for a new one (drey page)")

// issue makes a ticket, and returns its key.
func (d *Doors) issue(ctx context.Context, what string, who Visitor, life time.Duration) (key string, err error) {
	secret := make([]byte, secretBytes)
	if _, err := rand.Read(secret); err != nil {
		return "", err
	}
	proof := sha256.Sum256(secret)
	text, err := json.Marshal(&ticket{what, proof[:], who, time.Now().Add(life).Unix()})
	if err != nil {
		return "", err
	}
	name, err := d.objects.Put(ctx, text)
	if err != nil {
		return "", err
	}
	return encoded(append(secret, name[:]...)), nil
}

func encoded(key []byte) string { return base64.RawURLEncoding.EncodeToString(key) }

// find returns the ticket that a key opens, and the name and text of its object; an error that is errShut if there is none.
func (d *Doors) find(ctx context.Context, what, key string) (t ticket, name transport.Digest, text []byte, err error) {
	raw, err := base64.RawURLEncoding.DecodeString(key)
	if err != nil || len(raw) != secretBytes+len(name) {
		return t, name, nil, errShut
	}
	copy(name[:], raw[secretBytes:])
	text, err = d.objects.Get(ctx, name, mostTicket)
	if kind := transport.KindOf(err); err != nil && (kind == transport.NotFound || kind == transport.Invalid) {
		return t, name, nil, errShut
	}
	if err != nil {
		return t, name, nil, err
	}
	proof := sha256.Sum256(raw[:secretBytes])
	if json.Unmarshal(text, &t) != nil || t.Drey != what || subtle.ConstantTimeCompare(proof[:], t.Proof) != 1 || time.Now().Unix() > t.Expire {
		return t, name, nil, errShut
	}
	return t, name, text, nil
}

// Link returns the key of a new link.
func (d *Doors) Link(ctx context.Context, who Visitor) (key string, err error) {
	life := linkTime
	if d.again {
		life = sessionTime
	}
	return d.issue(ctx, aLink, who, life)
}

// Enter takes the key of a link, and returns that of a new session.
func (d *Doors) Enter(ctx context.Context, link string) (session string, err error) {
	d.entering.Lock()
	defer d.entering.Unlock()
	t, name, _, err := d.find(ctx, aLink, link)
	if err == nil && !d.again {
		err = d.objects.Delete(ctx, name)
	}
	if err != nil {
		return "", err
	}
	return d.issue(ctx, aSession, t.Who, sessionTime)
}

// Visitor returns whose session a key is; an error that is errShut if it is none.
func (d *Doors) Visitor(ctx context.Context, session string) (Visitor, error) {
	d.mu.Lock()
	p, ok := d.known[session]
	d.mu.Unlock()
	if ok && time.Since(p.at) < trustTime && time.Now().Unix() <= p.ticket.Expire {
		return p.ticket.Who, nil
	}
	t, _, text, err := d.find(ctx, aSession, session)
	if errors.Is(err, errShut) {
		d.forget(session)
		return Visitor{}, err
	}
	if err != nil && ok { // while coordinators are not together who was let in stays in
		return p.ticket.Who, nil
	}
	if err != nil {
		return Visitor{}, err
	}
	p.ticket, p.at = t, time.Now()
	if time.Since(p.put) > renewTime {
		if _, err := d.objects.Put(ctx, text); err == nil {
			p.put = p.at
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.known) >= mostKnown {
		clear(d.known)
	}
	d.known[session] = p
	return t.Who, nil
}

// mostKnown bounds the sessions that are remembered; others are looked up again.
const mostKnown = 1 << 12

// Leave ends a session.
func (d *Doors) Leave(ctx context.Context, session string) error {
	_, name, _, err := d.find(ctx, aSession, session)
	d.forget(session)
	if errors.Is(err, errShut) {
		return nil
	}
	if err == nil {
		err = d.objects.Delete(ctx, name)
	}
	return err
}

func (d *Doors) forget(session string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.known, session)
}
