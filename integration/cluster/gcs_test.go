//go:build unix

package cluster

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var quietLog = log.New(io.Discard, "", 0)

const (
	refreshToken = "test-refresh-token"
	bearerToken  = "test-bearer-token"
)

// What drey may send of the query parameters that Cloud Storage documents:
// https://cloud.google.com/storage/docs/xml-api/reference-headers.
var gcsParameters = []string{"list-type", "prefix", "continuation-token", "encoding-type", "uploads", "uploadId", "partNumber"}

// google starts stand-ins for Google's token endpoint, its metadata server and Cloud Storage's XML API, which keeps its
// objects in SeaweedFS. It returns the environment that points to them.
func (s *seaweed) google(t *testing.T, home string) []string {
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("refresh_token") != refreshToken && !strings.HasSuffix(r.URL.Path, "/service-accounts/default/token") {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": %q, "token_type": "Bearer", "expires_in": 3600}`, bearerToken)
	}))
	t.Cleanup(tokens.Close)
	forward := &httputil.ReverseProxy{ErrorLog: quietLog, Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "http", s.address
		r.Out.Header.Del("Authorization")
		if r.In.Header.Get("X-Goog-If-Generation-Match") == "0" {
			r.Out.Header.Set("If-None-Match", "*")
		}
		if err := sign(r.Out); err != nil {
			t.Error(err)
		}
	}}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name := range r.Header {
			if strings.Contains(name, "Amz-") || name == "If-None-Match" {
				t.Errorf("%s %s has the header %s", r.Method, r.URL, name)
			}
		}
		for name := range r.URL.Query() {
			if !slices.Contains(gcsParameters, name) {
				t.Errorf("%s %s has the parameter %s", r.Method, r.URL, name)
			}
		}
		if r.Header.Get("Authorization") != "Bearer "+bearerToken {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(api.Close)
	credentials := filepath.Join(home, "google.json")
	writeFile(t, credentials, fmt.Sprintf(`{"type": "authorized_user", "client_id": "id", "client_secret": "secret",
		"refresh_token": %q, "token_uri": %q}`, refreshToken, tokens.URL+"/token"))
	return []string{
		"GOOGLE_APPLICATION_CREDENTIALS=" + credentials, "GCE_METADATA_HOST=" + tokens.Listener.Addr().String(), "DREY_GCS_ENDPOINT=" + api.URL,
	}
}

func testGoogleStorage(t *testing.T, s *seaweed) {
	m, root := s.machine(t), "gs://"+bucket+"/google/"
	data := gaugings(t, 200)
	s.putFolder(t, filepath.Dir(data), "google/data")
	m.must(t, shortRun("rating-curve", "--data", data, "--out", "local")...)
	m.must(t, shortRun("rating-curve", "--data", root+"data/*.csv", "--out", root+"run")...)
	onCompute := m.with("GOOGLE_APPLICATION_CREDENTIALS=") // the metadata server gives the token
	if onCompute.draws(t, root+"run") != m.draws(t, "local") {
		t.Error("the run in Cloud Storage has other draws than the local one")
	}
	m.must(t, wideRun...)
	m.must(t, "export", "wide", "--to", root+"wide.csv")
	if string(s.must(t, http.MethodGet, "google/wide.csv", nil)) != m.must(t, "export", "wide", "--format", "csv") {
		t.Error("a multipart upload differs from the export")
	}
	m.must(t, "rm", "--yes", root+"run")
	if left := s.keys(t, "google/run"); len(left) > 0 {
		t.Errorf("drey rm left %v", left)
	}
}
