package tracer

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/pkg/model"
)

// PipesVariable tells a program the numbers of its ends of the pipes, "3,4": what it reads and what it writes.
const PipesVariable = "DREY_TRACER"

// Mark is in the executable of each program that only traces its model, and of no other that a user has.
const Mark = "this program only traces its model, for the drey that starts it"

// drey is the process that started this one.
var drey = sync.OnceValues(func() (*conn, error) {
	in, out, _ := strings.Cut(os.Getenv(PipesVariable), ",")
	read, err := strconv.Atoi(in)
	if err != nil {
		return nil, errors.New(Mark)
	}
	write, err := strconv.Atoi(out)
	if err != nil {
		return nil, err
	}
	if err := os.Unsetenv(PipesVariable); err != nil { // not for what this program starts
		return nil, err
	}
	return newConn(os.NewFile(uintptr(read), "questions"), os.NewFile(uintptr(write), "answers")), nil
})

// Serve traces a model for drey until drey has ended. data are those that the model has in code.
func Serve(d *Description, f model.Function, data func() (model.Data, error)) error {
	c, err := drey()
	if err != nil {
		return err
	}
	return c.serveModel(d, f, data)
}

// ServeOn is Serve for a given connection.
func ServeOn(r io.Reader, w io.Writer, d *Description, f model.Function, data func() (model.Data, error)) error {
	return newConn(r, w).serveModel(d, f, data)
}

func (c *conn) serveModel(d *Description, f model.Function, data func() (model.Data, error)) error {
	c.serve = func(question *message) (*message, error) {
		out := &message{}
		switch question.Ask {
		case askModel:
			out.Model = d
		case askData:
			given, err := data()
			if err != nil {
				return nil, err
			}
			c.addData(out, given)
		case askTask:
			t, err := f.Trace(*question.Task)
			if err != nil {
				return nil, err
			}
			return out, addTraced(out, t)
		default:
			return nil, fmt.Errorf("a program that traces its model is asked for %q", question.Ask)
		}
		return out, nil
	}
	for {
		question, err := c.receive()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := c.answer(question); err != nil {
			return err
		}
	}
}

// ReadData has drey read a file of data, or parse its content, unless that is nil.
func ReadData(path string, content []byte) (model.Data, error) {
	c, err := drey()
	if err != nil {
		return nil, err
	}
	question := &message{Ask: askFile, Path: path}
	if content != nil {
		question.Parse = true
		question.add(content)
	}
	m, err := c.ask(question)
	if err != nil {
		return nil, err
	}
	return c.data(m)
}
