package tracer

import (
	"errors"
	"fmt"
	"io"

	"github.com/drey-sampler/drey/pkg/model"
)

// Files read files of data for a program.
type Files struct {
	Read  func(path string) (model.Data, error)
	Parse func(name string, content []byte) (model.Data, error)
}

// Client has the model of another process.
type Client struct {
	Description
	Function model.Function
	conn     *conn
}

// ErrNone says that a program ended without a model.
var ErrNone = errors.New("the program has ended without a model")

// Connect asks a program for its model. The error wraps ErrNone where the program has ended.
func Connect(r io.Reader, w io.Writer, files Files) (*Client, error) {
	c := &Client{conn: newConn(r, w)}
	c.conn.serve = func(question *message) (*message, error) { return c.file(question, files) }
	m, err := c.conn.ask(&message{Ask: askModel})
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

func (c *Client) file(question *message, files Files) (*message, error) {
	if question.Ask != askFile {
		return nil, fmt.Errorf("drey is asked for %q", question.Ask)
	}
	var data model.Data
	var err error
	if question.Parse {
		content, e := question.blob(0)
		if e != nil {
			return nil, e
		}
		data, err = files.Parse(question.Path, content)
	} else {
		data, err = files.Read(question.Path)
	}
	if err != nil {
		return nil, err
	}
	m := &message{}
	c.conn.addData(m, data)
	return m, nil
}

// Load returns the data that the model has in code.
func (c *Client) Load() (model.Data, error) {
	m, err := c.conn.ask(&message{Ask: askData})
	if err != nil {
		return nil, err
	}
	return c.conn.data(m)
}

// Trace has the program trace its model.
func (c *Client) Trace(t model.Task) (*model.Traced, error) {
	m, err := c.conn.ask(&message{Ask: askTask, Task: &t})
	if err != nil {
		return nil, err
	}
	return tracedOf(m)
}
