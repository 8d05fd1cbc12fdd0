package dashboard

import (
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"strconv"

	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// problem is the answer to a request that was not carried out.
type problem struct {
	Error string `json:"error"`
}

// Number is one of which six digits are enough for people; null in JSON where it is not finite.
type Number float64

// MarshalJSON returns it.
func (n Number) MarshalJSON() ([]byte, error) {
	if x := float64(n); !math.IsNaN(x) && !math.IsInf(x, 0) {
		return strconv.AppendFloat(nil, x, 'g', 6, 64), nil
	}
	return []byte("null"), nil
}

// statuses are those of HTTP that errors have.
var statuses = map[transport.Kind]int{
	transport.Invalid: http.StatusBadRequest, transport.NotFound: http.StatusNotFound, transport.Refused: http.StatusForbidden,
	transport.Unavailable: http.StatusServiceUnavailable, transport.StaleEpoch: http.StatusConflict,
}

func fail(w http.ResponseWriter, err error) {
	status, ok := statuses[transport.KindOf(err)]
	if !ok {
		status = http.StatusInternalServerError
	}
	answer(w, status, problem{err.Error()})
}

func answer(w http.ResponseWriter, status int, v any) {
	text, err := json.Marshal(v)
	if err != nil {
		status, text = http.StatusInternalServerError, []byte(`{"error":"the response can't be encoded"}`)
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(text) // a browser that is gone needs no answer
}

// asked reads the JSON of a request.
func asked(w http.ResponseWriter, r *http.Request, v any) error {
	const longest = 1 << 16
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, longest))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return transport.Errorf(transport.Invalid, "page", "the request can't be read: %w", err)
	}
	return nil
}

// enter makes a session of a link.
func (s *Server) enter(w http.ResponseWriter, r *http.Request) {
	var link struct {
		Key string `json:"key"`
	}
	err := asked(w, r, &link)
	session := ""
	if err == nil && s.cfg.Doors != nil {
		session, err = s.cfg.Doors.Enter(r.Context(), link.Key)
	}
	if errors.Is(err, errShut) {
		answer(w, http.StatusUnauthorized, problem{err.Error()})
		return
	}
	if err != nil {
		fail(w, err)
		return
	}
	answer(w, http.StatusOK, map[string]string{"session": session})
}

func (s *Server) leave(w http.ResponseWriter, r *http.Request) error {
	if s.cfg.Doors != nil {
		if err := s.cfg.Doors.Leave(r.Context(), key(r)); err != nil {
			return err
		}
	}
	answer(w, http.StatusOK, struct{}{})
	return nil
}

// share makes a link for somebody who may only look.
func (s *Server) share(w http.ResponseWriter, r *http.Request) error {
	link, err := s.Link(r.Context(), Visitor{Name: visitor(r).Name})
	if err == nil {
		answer(w, http.StatusOK, map[string]string{"link": link})
	}
	return err
}

func (s *Server) overview(w http.ResponseWriter, r *http.Request) error {
	o, err := s.cfg.Source.Overview(r.Context())
	if err != nil {
		return err
	}
	answer(w, http.StatusOK, struct {
		*Overview
		Place string  `json:"place"`
		You   Visitor `json:"you"`
		Doors bool    `json:"doors"` // links are needed
		Odd   []Odd   `json:"odd"`
		Age   float64 `json:"age"`
	}{o, s.cfg.Place, visitor(r), s.cfg.Doors != nil, oddWorkers(o.Workers), o.Age.Seconds()})
	return nil
}

// runOf returns the run that a request names.
func runOf(r *http.Request) (transport.RunID, error) {
	id := r.PathValue("run")
	if !transport.IsToken(id) {
		return "", transport.Errorf(transport.Invalid, "page", "%q is not a run ID", id)
	}
	return transport.RunID(id), nil
}

func (s *Server) run(w http.ResponseWriter, r *http.Request) error {
	id, err := runOf(r)
	if err != nil {
		return err
	}
	x, err := s.cfg.Source.Standing(r.Context(), id)
	if err == nil {
		answer(w, http.StatusOK, viewOf(x))
	}
	return err
}

func (s *Server) order(w http.ResponseWriter, r *http.Request) error {
	if !visitor(r).Change {
		return transport.Errorf(transport.Refused, "page", "your link is read-only")
	}
	id, err := runOf(r)
	var o Order
	if err == nil {
		err = asked(w, r, &o)
	}
	if err != nil {
		return err
	}
	o.By = visitor(r).Name
	if err := s.cfg.Source.Order(r.Context(), id, o); err != nil {
		return err
	}
	s.cfg.Log.Info("requested on the dashboard", "run", string(id), "order", o.Do, "by", o.By)
	answer(w, http.StatusOK, struct{}{})
	return nil
}

// opened calls f with what is stored of the run that a request names.
func (s *Server) opened(r *http.Request, f func(*store.Reader) error) error {
	id, err := runOf(r)
	if err != nil {
		return err
	}
	d, err := s.cfg.Source.Draws(id)
	if err != nil {
		return err
	}
	defer d.Close()
	return f(d)
}

// names finds parameters.
func (s *Server) names(w http.ResponseWriter, r *http.Request) error {
	return s.opened(r, func(d *store.Reader) error {
		names, all := search(&d.Run().Schema, r.URL.Query().Get("like"), mostNames)
		answer(w, http.StatusOK, map[string]any{"names": names, "all": all})
		return nil
	})
}

// reading calls f with what is stored of a run, and the reel of the chains that a request names, or of so many. Few requests read draws at once.
func (s *Server) reading(r *http.Request, most int, f func(*store.Reader, *reel) error) error {
	select {
	case s.busy <- struct{}{}:
		defer func() { <-s.busy }()
	case <-r.Context().Done():
		return r.Context().Err()
	}
	return s.opened(r, func(d *store.Reader) error {
		chains := chosen(numbersOf(r, "chain"), d.Run().Settings.Chains, most)
		return f(d, s.reels.of(d.Run().ID, chains))
	})
}

// traceView is the draws of a parameter in their order, by chain.
type traceView struct {
	Name   string     `json:"name"`
	Draws  int        `json:"draws"` // of each chain
	Step   int        `json:"step"`  // every so manieth is here
	Of     int        `json:"of"`    // chains that there are
	Chains []int      `json:"chains"`
	Values [][]Number `json:"values"`
}

// tracedChains is how many chains a trace has unless some are asked for.
const tracedChains = 8

func (s *Server) trace(w http.ResponseWriter, r *http.Request) error {
	return s.reading(r, tracedChains, func(d *store.Reader, l *reel) error {
		name := r.URL.Query().Get("parameter")
		x, err := l.show(r.Context(), d, name)
		if err != nil {
			return err
		}
		out := traceView{Name: name, Draws: x.draws, Step: x.step, Of: d.Run().Settings.Chains, Chains: x.chains}
		for _, chain := range x.values[0] {
			values := make([]Number, len(chain))
			for t, v := range chain {
				values[t] = Number(v)
			}
			out.Values = append(out.Values, values)
		}
		answer(w, http.StatusOK, out)
		return nil
	})
}

// numbersOf returns the whole numbers that a query gives a name. Others are left out.
func numbersOf(r *http.Request, name string) (out []int) {
	for _, text := range r.URL.Query()[name] {
		if n, err := strconv.Atoi(text); err == nil {
			out = append(out, n)
		}
	}
	return out
}
