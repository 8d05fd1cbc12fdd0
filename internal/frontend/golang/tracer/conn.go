package tracer

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
)

// What a message asks for; an answer asks for nothing.
const (
	askModel = "model" // of the program: what Main was given
	askData  = "data"  // likewise: those that the model has in code
	askTask  = "task"  // likewise: a model.Task
	askPlace = "place" // of either: where element Index of an Array is that was sent as Key
	askFile  = "file"  // of drey: a file of data, or Content as one called Path

	askSpelled = "spelled" // of either: what Spelled returns of an Array that was sent as Key
)

// message is a question or an answer. Large parts travel beside the JSON, as blobs.
type message struct {
	Ask     string       `json:"ask,omitempty"`
	Problem *string      `json:"problem,omitempty"` // of an answer: an error
	Model   *Description `json:"model,omitempty"`
	Task    *task        `json:"task,omitempty"`
	Traced  *traced      `json:"traced,omitempty"`
	Data    []column     `json:"data,omitempty"`
	Path    string       `json:"path,omitempty"`
	Parse   bool         `json:"parse,omitempty"` // blob 0 is the file's content
	Key     int          `json:"key,omitempty"`
	Index   int          `json:"index,omitempty"`
	Text    string       `json:"text,omitempty"`
	Texts   []string     `json:"texts,omitempty"`
	Sizes   []int        `json:"sizes,omitempty"` // of the blobs

	blobs [][]byte
}

// add adds a blob and returns its number.
func (m *message) add(b []byte) int {
	m.blobs = append(m.blobs, b)
	return len(m.blobs) - 1
}

// blob returns a blob by its number.
func (m *message) blob(i int) ([]byte, error) {
	if i < 0 || i >= len(m.blobs) {
		return nil, fmt.Errorf("a message without its part %d", i)
	}
	return m.blobs[i], nil
}

// conn is a process's end of the two pipes. While one side waits for an answer it serves what the other one asks, so that there is one
// conversation, whose questions nest.
type conn struct {
	mu     sync.Mutex // one question at a time
	r      *bufio.Reader
	w      *bufio.Writer
	serve  func(*message) (*message, error)
	places []func(int) string // of the Arrays that were sent

	spellers []func() ([]string, error) // likewise
}

func newConn(r io.Reader, w io.Writer) *conn {
	return &conn{r: bufio.NewReaderSize(r, 1<<16), w: bufio.NewWriterSize(w, 1<<16)}
}

// ask returns the answer to a question.
func (c *conn) ask(question *message) (*message, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.send(question); err != nil {
		return nil, err
	}
	for {
		m, err := c.receive()
		if err != nil {
			return nil, err
		}
		switch {
		case m.Ask != "":
			if err := c.answer(m); err != nil {
				return nil, err
			}
		case m.Problem != nil:
			return nil, errors.New(*m.Problem)
		default:
			return m, nil
		}
	}
}

// answer answers a question.
func (c *conn) answer(question *message) error {
	var m *message
	var err error
	switch question.Ask {
	case askPlace:
		m, err = c.place(question)
	case askSpelled:
		m, err = c.spelled(question)
	default:
		m, err = c.serve(question)
	}
	if err != nil {
		text := err.Error()
		m = &message{Problem: &text}
	}
	return c.send(m)
}

// place says where an element is of an Array that was sent.
func (c *conn) place(question *message) (*message, error) {
	if question.Key < 0 || question.Key >= len(c.places) {
		return nil, fmt.Errorf("an array %d that was never sent", question.Key)
	}
	return &message{Text: c.places[question.Key](question.Index)}, nil
}

// spelled says how the file spells the numbers of an Array that was sent.
func (c *conn) spelled(question *message) (*message, error) {
	if question.Key < 0 || question.Key >= len(c.spellers) {
		return nil, fmt.Errorf("an array %d that was never sent", question.Key)
	}
	texts, err := c.spellers[question.Key]()
	return &message{Texts: texts}, err
}

func (c *conn) send(m *message) error {
	m.Sizes = nil
	for _, b := range m.blobs {
		m.Sizes = append(m.Sizes, len(b))
	}
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	head := binary.LittleEndian.AppendUint64(nil, uint64(len(text)))
	for _, part := range append([][]byte{head, text}, m.blobs...) {
		if _, err := c.w.Write(part); err != nil {
			return err
		}
	}
	return c.w.Flush()
}

func (c *conn) receive() (*message, error) {
	var head [8]byte
	if _, err := io.ReadFull(c.r, head[:]); err != nil {
		return nil, err
	}
	text := make([]byte, binary.LittleEndian.Uint64(head[:]))
	if _, err := io.ReadFull(c.r, text); err != nil {
		return nil, err
	}
	m := new(message)
	if err := json.Unmarshal(text, m); err != nil {
		return nil, err
	}
	for _, size := range m.Sizes {
		b := make([]byte, size)
		if _, err := io.ReadFull(c.r, b); err != nil {
			return nil, err
		}
		m.blobs = append(m.blobs, b)
	}
	return m, nil
}
