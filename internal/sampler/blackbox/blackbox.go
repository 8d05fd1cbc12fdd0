// Package blackbox has the pass whose "sum" is a function in the process that started drey: a black-box log density.
// docs/adr/0072-black-boxes-and-guides.md has the protocol.
package blackbox

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/rows/pass"
)

// Variable names the environment variable in which the parent process gives the loopback port at which it
// evaluates a black box, and the token that it expects first: "PORT TOKEN".
const Variable = "DREY_BLACK_BOX"

// ErrNotOffered means that no process offers to evaluate the black box.
var ErrNotOffered = errors.New("the model's log density is a Python function, which only drey.sample can call: sample the drey.BlackBox there")

// IsOffered reports whether the parent process evaluates a black box.
func IsOffered() bool { return os.Getenv(Variable) != "" }

// Dial connects to the parent process. The pass returns a zero gradient.
func Dial() (pass.Pass, error) {
	port, token, _ := strings.Cut(os.Getenv(Variable), " ")
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return nil, ErrNotOffered
	}
	conn, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", port))
	if err != nil {
		return nil, fmt.Errorf("black box: %w", err)
	}
	if _, err := io.WriteString(conn, token); err != nil {
		return nil, errors.Join(fmt.Errorf("black box: %w", err), conn.Close())
	}
	return &blackBox{conn: conn}, nil
}

type blackBox struct {
	mu     sync.Mutex // guards the fields below
	conn   io.ReadWriteCloser
	buffer []byte
}

// Sums sends all positions in one request, and waits for their log densities.
func (b *blackBox) Sums(_ context.Context, order pass.Order, positions [][]float64) ([]pass.Sum, error) {
	if order == pass.Force {
		return nil, fmt.Errorf("%w: it is a black box", pass.ErrNoForce)
	}
	if len(positions) == 0 {
		return nil, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.buffer = binary.LittleEndian.AppendUint64(b.buffer[:0], uint64(len(positions)))
	for _, position := range positions {
		for _, x := range position {
			b.buffer = binary.LittleEndian.AppendUint64(b.buffer, math.Float64bits(x))
		}
	}
	_, err := b.conn.Write(b.buffer)
	answer := b.buffer[:8*len(positions)]
	if err == nil {
		_, err = io.ReadFull(b.conn, answer)
	}
	if err != nil {
		return nil, fmt.Errorf("the black-box function gave no answer: %w", err)
	}
	sums, zeros := make([]pass.Sum, len(positions)), make([]float64, len(positions[0]))
	for i := range sums {
		sums[i] = pass.Sum{Value: math.Float64frombits(binary.LittleEndian.Uint64(answer[8*i:])), Gradient: zeros}
	}
	return sums, nil
}

func (b *blackBox) Close() error { return b.conn.Close() }
