package dashboard

import (
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"strconv"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// errorResponse is the body of a failed request.
type errorResponse struct {
	Error string `json:"error"`
}

// Number is a float that JSON shows with six or nine digits, or as null if it is not finite.
type Number float64

// MarshalJSON implements json.Marshaler.
func (n Number) MarshalJSON() ([]byte, error) {
	if x := float64(n); !math.IsNaN(x) && !math.IsInf(x, 0) {
		digits := 6
		if math.Abs(x) >= 100 { // a year or a price may vary only in its last digits
			digits = 9
		}
		return strconv.AppendFloat(nil, x, 'g', digits, 64), nil
	}
	return []byte("null"), nil
}

// httpStatuses maps kinds of errors to HTTP status codes.
var httpStatuses = map[transport.Kind]int{
	transport.Invalid: http.StatusBadRequest, transport.NotFound: http.StatusNotFound, transport.Refused: http.StatusForbidden,
	transport.Unavailable: http.StatusServiceUnavailable, transport.StaleEpoch: http.StatusConflict,
}

func writeError(w http.ResponseWriter, err error) {
	status, ok := httpStatuses[transport.KindOf(err)]
	if !ok {
		status = http.StatusInternalServerError
	}
	writeJSON(w, status, errorResponse{err.Error()})
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	text, err := json.Marshal(v)
	if err != nil {
		status, text = http.StatusInternalServerError, []byte(`{"error":"the response can't be encoded"}`)
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(text) // the client may have disconnected
}

// readJSON decodes the body of a request.
func readJSON(w http.ResponseWriter, r *http.Request, v any) error {
	const longest = 1 << 16
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, longest))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return transport.Errorf(transport.Invalid, "page", "the request can't be read: %w", err)
	}
	return nil
}

// signIn exchanges a link for a session.
func (s *Server) signIn(w http.ResponseWriter, r *http.Request) {
	var link struct {
		Key string `json:"key"`
	}
	err := readJSON(w, r, &link)
	session := ""
	if err == nil && s.cfg.Sessions != nil {
		session, err = s.cfg.Sessions.SignIn(r.Context(), link.Key)
	}
	if errors.Is(err, errInvalidKey) {
		writeJSON(w, http.StatusUnauthorized, errorResponse{err.Error()})
		return
	}
	if err != nil {
		writeError(w, err)
		return
	}
	writeJSON(w, http.StatusOK, map[string]string{"session": session})
}

func (s *Server) signOut(w http.ResponseWriter, r *http.Request) error {
	if s.cfg.Sessions != nil {
		if err := s.cfg.Sessions.SignOut(r.Context(), bearerToken(r)); err != nil {
			return err
		}
	}
	writeJSON(w, http.StatusOK, struct{}{})
	return nil
}

// share creates a read-only link.
func (s *Server) share(w http.ResponseWriter, r *http.Request) error {
	who := visitor(r)
	who.Change = false
	link, err := s.Link(r.Context(), who)
	if err == nil {
		writeJSON(w, http.StatusOK, map[string]string{"link": link})
	}
	return err
}

func (s *Server) overview(w http.ResponseWriter, r *http.Request) error {
	o, err := s.cfg.Source.Overview(r.Context())
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, struct {
		*Overview
		Place string    `json:"place"`
		You   Visitor   `json:"you"`
		Doors bool      `json:"doors"` // sign-in is required
		Odd   []Outlier `json:"odd"`
		Age   float64   `json:"age"`
	}{o, s.cfg.Place, visitor(r), s.cfg.Sessions != nil, outlyingWorkers(o.Workers), o.Age.Seconds()})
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
	x, err := s.cfg.Source.Detail(r.Context(), id)
	if err != nil {
		return err
	}
	if s.cfg.MayChange != nil && s.cfg.MayChange(visitor(r).Party, id) != nil {
		x.Actions = nil
	}
	writeJSON(w, http.StatusOK, viewOf(x))
	return nil
}

func (s *Server) serveAction(w http.ResponseWriter, r *http.Request) error {
	if !visitor(r).Change {
		return transport.Errorf(transport.Refused, "page", "your link is read-only")
	}
	id, err := runOf(r)
	var o Action
	if err == nil {
		err = readJSON(w, r, &o)
	}
	if err != nil {
		return err
	}
	o.By, o.Party = visitor(r).Name, visitor(r).Party
	if err := s.cfg.Source.Apply(r.Context(), id, o); err != nil {
		return err
	}
	s.cfg.Log.Info("requested on the dashboard", "run", string(id), "order", o.Do, "by", o.By)
	writeJSON(w, http.StatusOK, struct{}{})
	return nil
}

// withDraws calls f with the stored draws of the run that a request names.
func (s *Server) withDraws(r *http.Request, f func(*store.Reader) error) error {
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

// names searches the parameters.
func (s *Server) names(w http.ResponseWriter, r *http.Request) error {
	return s.withDraws(r, func(d *store.Reader) error {
		names, all := search(&d.Run().Schema, r.URL.Query().Get("like"), maxNames)
		writeJSON(w, http.StatusOK, map[string]any{"names": names, "all": all})
		return nil
	})
}

// withTraces calls f with a run's stored draws and the trace cache of the requested chains, or of most chains by
// default. It limits the requests that read draws at once.
func (s *Server) withTraces(r *http.Request, most int, f func(*store.Reader, *traceCache) error) error {
	select {
	case s.busy <- struct{}{}:
		defer func() { <-s.busy }()
	case <-r.Context().Done():
		return r.Context().Err()
	}
	return s.withDraws(r, func(d *store.Reader) error {
		chains := selectChains(queryInts(r, "chain"), d.Run().Settings.Chains, most)
		return f(d, s.traces.of(d.Run().ID, chains))
	})
}

// traceView is the trace of a parameter, by chain.
type traceView struct {
	Name   string     `json:"name"`
	Draws  int        `json:"draws"` // of each chain
	Step   int        `json:"step"`  // thinning interval
	Of     int        `json:"of"`    // total number of chains
	Chains []int      `json:"chains"`
	Values [][]Number `json:"values"`
}

// tracedChains is the default number of chains in a trace plot.
const tracedChains = 8

func (s *Server) trace(w http.ResponseWriter, r *http.Request) error {
	return s.withTraces(r, tracedChains, func(d *store.Reader, l *traceCache) error {
		name := r.URL.Query().Get("parameter")
		x, err := l.get(r.Context(), d, name)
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
		writeJSON(w, http.StatusOK, out)
		return nil
	})
}

// queryInts returns the values of a query parameter that are integers.
func queryInts(r *http.Request, name string) (out []int) {
	for _, text := range r.URL.Query()[name] {
		if n, err := strconv.Atoi(text); err == nil {
			out = append(out, n)
		}
	}
	return out
}
