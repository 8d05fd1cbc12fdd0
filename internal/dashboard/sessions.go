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

// Visitor is a user of the dashboard.
type Visitor struct {
	Name   string `json:"name"`   // from the credentials behind the link; "" without sign-in
	Change bool   `json:"change"` // may stop, resume, extend and remove runs
	// Party asked for the link, and the visitor acts with its rights. It is "" without sign-in, and in sessions from
	// versions without ownership.
	Party transport.PartyID `json:"party,omitempty"`
	Stamp string            `json:"stamp,omitempty"` // Config.Stamp when the link was made
}

// Sessions issues sign-in links and the sessions that they open. Both are stored as objects replicated to all
// coordinators, so a session outlives the coordinator that created it. An object holds only the hash of a random
// secret; the user's key consists of that secret and the object's digest.
type Sessions struct {
	objects  transport.Objects
	reusable bool // links may be used more than once

	signingIn sync.Mutex // serialises sign-ins, because a link is single-use
	mu        sync.Mutex // guards the field below
	known     map[string]cachedSession
}

// cachedSession is a session that was validated.
type cachedSession struct {
	ticket ticket
	at     time.Time // last validation
	put    time.Time // last known renewal of its object
}

// ticket is the stored form of a link or a session.
type ticket struct {
	Drey   string  `json:"drey"` // linkTicket or sessionTicket
	Proof  []byte  `json:"proof"`
	Who    Visitor `json:"who"`
	Expire int64   `json:"expires"` // s since 1970
}

// Kinds of tickets.
const (
	linkTicket    = "page link"
	sessionTicket = "page session"
)

// Lifetimes of links and sessions.
const (
	linkTime    = 15 * time.Minute
	sessionTime = 30 * 24 * time.Hour
	// revalidateAfter is how long a session is accepted without checking its object, which may have been deleted.
	revalidateAfter = time.Minute
	// renewAfter is the interval at which an active session's object is stored again. Coordinators delete objects of
	// this bucket after six hours without a write.
	renewAfter = time.Hour
)

// NewSessions returns a Sessions whose links are single-use, unless reusable is set.
func NewSessions(objects transport.Objects, again bool) *Sessions {
	return &Sessions{objects: objects, reusable: again, known: map[string]cachedSession{}}
}

const (
	secretBytes    = 16
	maxTicketBytes = 4096 // bytes
)

// errInvalidKey reports a key that is unknown, expired or already used.
var errInvalidKey = errors.New("this link has expired or was already used: ask for a new one (drey page)")

// issue stores a new ticket and returns its key.
func (d *Sessions) issue(ctx context.Context, what string, who Visitor, life time.Duration) (key string, err error) {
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

// find returns the ticket for a key, with the name and content of its object, or errInvalidKey.
func (d *Sessions) find(ctx context.Context, what, key string) (t ticket, name transport.Digest, text []byte, err error) {
	raw, err := base64.RawURLEncoding.DecodeString(key)
	if err != nil || len(raw) != secretBytes+len(name) {
		return t, name, nil, errInvalidKey
	}
	copy(name[:], raw[secretBytes:])
	text, err = d.objects.Get(ctx, name, maxTicketBytes)
	if kind := transport.KindOf(err); err != nil && (kind == transport.NotFound || kind == transport.Invalid) {
		return t, name, nil, errInvalidKey
	}
	if err != nil {
		return t, name, nil, err
	}
	proof := sha256.Sum256(raw[:secretBytes])
	if json.Unmarshal(text, &t) != nil || t.Drey != what || subtle.ConstantTimeCompare(proof[:], t.Proof) != 1 || time.Now().Unix() > t.Expire {
		return t, name, nil, errInvalidKey
	}
	return t, name, text, nil
}

// Link returns the key of a new link.
func (d *Sessions) Link(ctx context.Context, who Visitor) (key string, err error) {
	life := linkTime
	if d.reusable {
		life = sessionTime
	}
	return d.issue(ctx, linkTicket, who, life)
}

// SignIn exchanges the key of a link for the key of a new session.
func (d *Sessions) SignIn(ctx context.Context, link string) (session string, err error) {
	d.signingIn.Lock()
	defer d.signingIn.Unlock()
	t, name, _, err := d.find(ctx, linkTicket, link)
	if err == nil && !d.reusable {
		err = d.objects.Delete(ctx, name)
	}
	if err != nil {
		return "", err
	}
	return d.issue(ctx, sessionTicket, t.Who, sessionTime)
}

// Visitor returns the user of a session, or errInvalidKey.
func (d *Sessions) Visitor(ctx context.Context, session string) (Visitor, error) {
	d.mu.Lock()
	p, ok := d.known[session]
	d.mu.Unlock()
	if ok && time.Since(p.at) < revalidateAfter && time.Now().Unix() <= p.ticket.Expire {
		return p.ticket.Who, nil
	}
	t, _, text, err := d.find(ctx, sessionTicket, session)
	if errors.Is(err, errInvalidKey) {
		d.forget(session)
		return Visitor{}, err
	}
	if err != nil && ok { // known sessions stay valid while the coordinators have no quorum
		return p.ticket.Who, nil
	}
	if err != nil {
		return Visitor{}, err
	}
	p.ticket, p.at = t, time.Now()
	if time.Since(p.put) > renewAfter {
		if _, err := d.objects.Put(ctx, text); err == nil {
			p.put = p.at
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.known) >= maxCachedSessions {
		clear(d.known)
	}
	d.known[session] = p
	return t.Who, nil
}

// maxCachedSessions bounds the cache; evicted sessions are looked up again.
const maxCachedSessions = 1 << 12

// SignOut ends a session.
func (d *Sessions) SignOut(ctx context.Context, session string) error {
	_, name, _, err := d.find(ctx, sessionTicket, session)
	d.forget(session)
	if errors.Is(err, errInvalidKey) {
		return nil
	}
	if err == nil {
		err = d.objects.Delete(ctx, name)
	}
	return err
}

func (d *Sessions) forget(session string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.known, session)
}
