package tracer

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"sync"
)

// The kinds of request. A response has none.
const (
	requestModel = "model" // to the program: the arguments of Main
	requestData  = "data"  // to the program: the data that it provides in code
	requestTask  = "task"  // to the program: perform a model.Task
	requestPlace = "place" // to either side: the position in its file of element Index of the array Key
	requestFile  = "file"  // to drey: read the data file Path, or parse blob 0 under that name

	requestSpelled = "spelled" // to either side: the result of Spelled for the array Key
)

// message is a request or a response. Large parts follow the JSON as blobs.
type message struct {
	Request string       `json:"ask,omitempty"`
	Problem *string      `json:"problem,omitempty"` // the error, in a response
	Source  *Position    `json:"source,omitempty"`  // of the expression that the error is about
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

// addBlob appends a blob and returns its index.
func (m *message) addBlob(b []byte) int {
	m.blobs = append(m.blobs, b)
	return len(m.blobs) - 1
}

// blob returns the blob with the given index.
func (m *message) blob(i int) ([]byte, error) {
	if i < 0 || i >= len(m.blobs) {
		return nil, fmt.Errorf("message has no blob %d", i)
	}
	return m.blobs[i], nil
}

// conn is one process's end of the two pipes. While a side waits for a response it serves the other side's requests, so
// requests nest like function calls.
type conn struct {
	mu     sync.Mutex // allows one outgoing request at a time
	r      *bufio.Reader
	w      *bufio.Writer
	serve  func(*message) (*message, error)
	places []func(int) string // the Place functions of the arrays sent

	spellers []func() ([]string, error) // their Spelled functions
}

func newConn(r io.Reader, w io.Writer) *conn {
	return &conn{r: bufio.NewReaderSize(r, 1<<16), w: bufio.NewWriterSize(w, 1<<16)}
}

// roundTrip sends a request and returns its response.
func (c *conn) roundTrip(request *message) (*message, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.send(request); err != nil {
		return nil, err
	}
	for {
		m, err := c.receive()
		if err != nil {
			return nil, err
		}
		switch {
		case m.Request != "":
			if err := c.respond(m); err != nil {
				return nil, err
			}
		case m.Problem != nil:
			return nil, &remoteError{*m.Problem, m.Source}
		default:
			return m, nil
		}
	}
}

// respond handles a request and sends the response.
func (c *conn) respond(request *message) error {
	var m *message
	var err error
	switch request.Request {
	case requestPlace:
		m, err = c.place(request)
	case requestSpelled:
		m, err = c.spelled(request)
	default:
		m, err = c.serve(request)
	}
	if err != nil {
		text := err.Error()
		m = &message{Problem: &text, Source: PositionOf(err)}
	}
	return c.send(m)
}

// place returns the position in its file of an element of an array that was sent.
func (c *conn) place(request *message) (*message, error) {
	if request.Key < 0 || request.Key >= len(c.places) {
		return nil, fmt.Errorf("array %d was never sent", request.Key)
	}
	return &message{Text: c.places[request.Key](request.Index)}, nil
}

// spelled returns the original text of the numbers of an array that was sent.
func (c *conn) spelled(request *message) (*message, error) {
	if request.Key < 0 || request.Key >= len(c.spellers) {
		return nil, fmt.Errorf("array %d was never sent", request.Key)
	}
	texts, err := c.spellers[request.Key]()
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
