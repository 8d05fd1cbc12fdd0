package tracer

import (
	"errors"
	"fmt"
	"io"

	"github.com/drey-sampler/drey/pkg/model"
)

// Files holds the functions with which drey reads data files on behalf of a program.
type Files struct {
	Read  func(path string) (model.Data, error)
	Parse func(name string, content []byte) (model.Data, error)
}

// Client is a proxy for the model of another process.
type Client struct {
	Description
	Function model.Function
	conn     *conn
}

// ErrNone reports that a program exited without serving a model.
var ErrNone = errors.New("the program has ended without a model")

// Connect asks a program for its model. The error wraps ErrNone if the program has exited.
func Connect(r io.Reader, w io.Writer, files Files) (*Client, error) {
	c := &Client{conn: newConn(r, w)}
	c.conn.serve = func(request *message) (*message, error) { return c.file(request, files) }
	m, err := c.conn.roundTrip(&message{Request: requestModel})
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNone, err)
	}
	if m.Model == nil {
		return nil, errors.New("the program has no model")
	}
	c.Description = *m.Model
	c.Function = model.Elsewhere(c.Description.Data, c)
	return c, nil
}

func (c *Client) file(request *message, files Files) (*message, error) {
	if request.Request != requestFile {
		return nil, fmt.Errorf("unknown request %q to drey", request.Request)
	}
	var data model.Data
	var err error
	if request.Parse {
		content, e := request.blob(0)
		if e != nil {
			return nil, e
		}
		data, err = files.Parse(request.Path, content)
	} else {
		data, err = files.Read(request.Path)
	}
	if err != nil {
		return nil, err
	}
	m := &message{}
	c.conn.addData(m, data)
	return m, nil
}

// Load returns the data that the program provides in code.
func (c *Client) Load() (model.Data, error) {
	m, err := c.conn.roundTrip(&message{Request: requestData})
	if err != nil {
		return nil, err
	}
	return c.conn.data(m)
}

// Trace asks the program to trace its model.
func (c *Client) Trace(t model.Task) (*model.Traced, error) {
	m, err := c.conn.roundTrip(&message{Request: requestTask, Task: &t})
	if err != nil {
		return nil, err
	}
	return tracedOf(m)
}
