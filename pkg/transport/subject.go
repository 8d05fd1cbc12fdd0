package transport

import (
	"crypto/rand"
	"strconv"
	"strings"
)

// RunID names a run: a token of at most MaxToken letters, digits, '-' and '_'.
type RunID string

// NoRun is the run token of messages that concern no run.
const NoRun RunID = "_"

// PartyID names a publisher: a worker, a coordinator or a client. It is a token like a RunID.
type PartyID string

// letters is the length of the random suffix of a PartyID, after a hyphen.
const letters = 8

// NewPartyID returns a unique PartyID for a process whose name others may share.
func NewPartyID(name string) PartyID {
	return PartyID(name + "-" + strings.ToLower(rand.Text()[:letters])) // 40 bits: enough for all processes of a cluster
}

// Name returns the name passed to NewPartyID: the certificate's name, if the cluster uses certificates.
func (p PartyID) Name() string {
	if at := len(p) - letters - 1; at > 0 && p[at] == '-' {
		return string(p[:at])
	}
	return string(p)
}

// PackID is the number of a pack in its run, from 0.
type PackID uint32

// MaxToken is the longest RunID or PartyID in bytes.
const MaxToken = 64

// Channel is a family of subjects with one delivery mode. The set of channels is fixed.
type Channel uint8

// The channels.
const (
	Draws      Channel = iota // worker → sink: Block
	Statistics                // worker → coordinator: Moments
	Events                    // anyone → log readers: LogRecord
	Decisions                 // coordinator → workers of a run: Decision, RunEnd
	Progress                  // coordinator → watchers of a run: RunStatus
	Heartbeats                // worker → coordinator and watchers: Heartbeat, MemoryUse
	Notices                   // coordinator → one worker: Committed, LeaseExpired, Drain
	Control                   // anyone → coordinator: requests, each with a reply
	Copies                    // coordinator → one coordinator: block replication requests
	Rows                      // worker → one worker: requests for sums over rows of data
	channels
)

// Delivery is how the messages of a channel are delivered.
type Delivery uint8

// The delivery modes.
const (
	Queue     Delivery = iota // stored; each message goes to one subscriber and is redelivered until acknowledged
	History                   // stored up to a limit, dropping the oldest; each subscriber reads all from the oldest on
	Broadcast                 // not stored; goes to every current subscriber that keeps up
	Service                   // not stored; one of the subscribers gets it and replies
)

// part is a token of a subject after the channel's name.
type part uint8

const (
	partRun part = iota
	partPack
	partVerb
	partParty
)

var channelTable = [channels]struct {
	name     string
	delivery Delivery
	parts    []part
}{
	Draws:      {"draws", Queue, []part{partRun, partPack, partParty}},
	Statistics: {"stats", Queue, []part{partRun, partPack, partParty}},
	Events:     {"ev", History, []part{partRun, partParty}},
	Decisions:  {"dec", Broadcast, []part{partRun}},
	Progress:   {"live", Broadcast, []part{partRun}},
	Heartbeats: {"hb", Broadcast, []part{partParty}},
	Notices:    {"to", Broadcast, []part{partParty}},
	Control:    {"ctl", Service, []part{partVerb, partParty}},
	Copies:     {"copy", Service, []part{partVerb, partParty}},
	Rows:       {"rows", Service, []part{partVerb, partParty}},
}

// Channels returns all channels.
func Channels() []Channel {
	out := make([]Channel, channels)
	for i := range out {
		out[i] = Channel(i)
	}
	return out
}

// String returns the channel's token in subjects.
func (c Channel) String() string {
	if c >= channels {
		return "channel" + strconv.Itoa(int(c))
	}
	return channelTable[c].name
}

// Delivery returns how messages of the channel are delivered.
func (c Channel) Delivery() Delivery { return channelTable[c].delivery }

// Addressed reports whether the party in the channel's subjects is the recipient rather than the publisher. In an
// addressed Service each party serves its own requests.
func (c Channel) Addressed() bool { return c == Notices || c == Copies || c == Rows }

// Subject is where a message is published. Only the fields that its channel has tokens for are set.
type Subject struct {
	Channel Channel
	Run     RunID
	Pack    PackID
	Verb    string  // the request's name in lower case
	Party   PartyID // the publisher, or the recipient if the channel is addressed
}

// String returns the subject's wire form: drey.CHANNEL and its tokens, separated by dots.
func (s Subject) String() string {
	b := []byte("drey." + s.Channel.String())
	for _, p := range s.Channel.parts() {
		b = append(b, '.')
		switch p {
		case partRun:
			b = append(b, s.Run...)
		case partPack:
			b = strconv.AppendUint(b, uint64(s.Pack), 10)
		case partVerb:
			b = append(b, s.Verb...)
		case partParty:
			b = append(b, s.Party...)
		}
	}
	return string(b)
}

func (c Channel) parts() []part {
	if c >= channels {
		return nil
	}
	return channelTable[c].parts
}

// Check returns an error of kind Invalid if a token of the subject is missing or malformed.
func (s Subject) Check() error {
	if s.Channel >= channels {
		return Errorf(Invalid, "subject", "there is no channel %d", s.Channel)
	}
	if back, err := ParseSubject(s.String()); err != nil || back != s {
		return Errorf(Invalid, "subject", "%q does not name a subject of channel %s: runs and parties have 1 to %d letters, digits, - and _",
			s.String(), s.Channel, MaxToken)
	}
	return nil
}

// ParseSubject is the inverse of Subject.String.
func ParseSubject(text string) (Subject, error) {
	bad := Errorf(Invalid, "subject", "%.200q is not a drey subject", text)
	tokens := strings.Split(text, ".")
	if len(tokens) < 2 || tokens[0] != "drey" {
		return Subject{}, bad
	}
	s := Subject{Channel: channels}
	for _, c := range Channels() {
		if c.String() == tokens[1] {
			s.Channel = c
		}
	}
	parts := s.Channel.parts()
	if s.Channel == channels || len(tokens) != 2+len(parts) {
		return Subject{}, bad
	}
	for i, p := range parts {
		token := tokens[2+i]
		if !IsToken(token) {
			return Subject{}, bad
		}
		switch p {
		case partRun:
			s.Run = RunID(token)
		case partPack:
			n, err := strconv.ParseUint(token, 10, 32)
			if err != nil || strconv.FormatUint(n, 10) != token {
				return Subject{}, bad
			}
			s.Pack = PackID(n)
		case partVerb:
			s.Verb = token
		case partParty:
			s.Party = PartyID(token)
		}
	}
	return s, nil
}

// IsToken reports whether text can be a RunID or a PartyID.
func IsToken(text string) bool {
	if len(text) == 0 || len(text) > MaxToken {
		return false
	}
	for i := range len(text) {
		c := text[i]
		if !('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '-' || c == '_') {
			return false
		}
	}
	return true
}

// Filter selects messages of a channel. An empty Run or Party matches any.
type Filter struct {
	Channel Channel
	Run     RunID
	Party   PartyID
}

// String returns the filter as a subject with * wildcards.
func (f Filter) String() string {
	tokens := []string{"drey", f.Channel.String()}
	for _, p := range f.Channel.parts() {
		switch {
		case p == partRun && f.Run != "":
			tokens = append(tokens, string(f.Run))
		case p == partParty && f.Party != "":
			tokens = append(tokens, string(f.Party))
		default:
			tokens = append(tokens, "*")
		}
	}
	return strings.Join(tokens, ".")
}

// Check returns an error of kind Invalid if no subject can match, or if the filter narrows a queue or a service, whose
// subscribers share all its messages. A filter on an addressed service must name the party.
func (f Filter) Check() error {
	if f.Channel >= channels {
		return Errorf(Invalid, "subscribe", "there is no channel %d", f.Channel)
	}
	d := f.Channel.Delivery()
	switch own := d == Service && f.Channel.Addressed(); {
	case own && f.Party == "":
		return Errorf(Invalid, "subscribe", "%s is a per-party service: name the party", f.Channel)
	case !own && (d == Queue || d == Service) && (f.Run != "" || f.Party != ""):
		return Errorf(Invalid, "subscribe", "%s is a single queue: subscribe without a filter", f.Channel)
	}
	probe := Subject{Channel: f.Channel}
	for _, p := range f.Channel.parts() {
		switch p {
		case partRun:
			probe.Run = or(f.Run, NoRun)
		case partVerb:
			probe.Verb = "_"
		case partParty:
			probe.Party = or(f.Party, "_")
		}
	}
	if probe.Run != or(f.Run, probe.Run) || probe.Party != or(f.Party, probe.Party) {
		return Errorf(Invalid, "subscribe", "subjects of %s lack a field that the filter uses", f.Channel)
	}
	return probe.Check()
}

// Match reports whether s matches the filter.
func (f Filter) Match(s Subject) bool {
	return f.Channel == s.Channel && (f.Run == "" || f.Run == s.Run) && (f.Party == "" || f.Party == s.Party)
}

// or returns the first of two tokens that is not empty.
func or[T ~string](a, b T) T {
	if a != "" {
		return a
	}
	return b
}
