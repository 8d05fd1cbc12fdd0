package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/system/desktop"
	"github.com/drey-sampler/drey/internal/system/dirlock"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// Names inside a run directory.
const (
	runFile        = "run.json"
	lockFile       = dirlock.File
	checkpointFile = "checkpoint" // written by earlier versions; never read
	ledgerFile     = "ledger"
	logFile        = "coordinator.log"      // log of a single-machine run's coordinator
	snapshotFile   = "coordinator.snapshot" // its snapshot
	OutcomeFile    = "outcome"              // data that it stores beside its log
	catalogFile    = "catalog"
	segmentPrefix  = "segment-"
	segmentSuffix  = ".arrow"
	indexPrefix    = "blocks-"
	drawsPrefix    = "draws-"
	beyondPrefix   = "beyond-"
	statesPrefix   = "states-"
	tableSuffix    = ".parquet"

	DataFile              = "data.arrow"               // the data columns
	DataFilesFile         = "data-files.json"          // references to the data files, if the data are too large to copy
	ProgramFile           = "model.drey"               // the program file of a model that was written elsewhere
	ModelText             = "model-text."              // prefix, plus the language's extension: an additional model source text
	InitFile              = "init.json"                // --init
	InverseMassMatrixFile = "inverse-mass-matrix.json" // --inverse-mass-matrix
	LikelihoodFile        = "log-likelihood.json"      // the program of the model's log likelihood
	ExpansionFile         = "expansion.json"           // the approximation that replaces a large data set in proposals
	TransportFile         = "transport.json"           // the guide of --transport
	PosteriorPredictive   = "posterior_predictive"     // run directory of posterior predictive draws
	PriorPredictive       = "prior_predictive"         // run directory of prior predictive draws
	Predictions           = "predictions"              // run directory of predictions for other rows
	LogLikelihood         = "log_likelihood"           // run directory of the log likelihood in each draw

	// SurveyFile holds the summaries of a large table from which the model was built. Its prefix lets coordinators of
	// earlier releases store it.
	SurveyFile = ModelText + "survey"

	// StatusFile holds the progress of an active local run, for other processes. It is not part of the run.
	StatusFile = ".drey-status"

	// JobFolder is where the tasks of a parallel job meet. It is not part of the run.
	JobFolder = ".drey-job"
)

var inputNames = []string{DataFile, DataFilesFile, ProgramFile, InitFile, InverseMassMatrixFile, LikelihoodFile, ExpansionFile, TransportFile}

func inputName(name string) bool {
	return slices.Contains(inputNames, name) || strings.HasPrefix(name, ModelText) && filepath.Base(name) == name
}

// owned reports whether a run directory may hold a file of that name.
func owned(name string) bool {
	name = strings.TrimSuffix(name, tempSuffix)
	if name == runFile || name == lockFile || name == checkpointFile || name == ledgerFile || name == catalogFile || name == logFile || name == snapshotFile || name == OutcomeFile || name == EstimatesFile || inputName(name) {
		return true
	}
	_, segment := numbered(name, segmentName)
	_, index := numbered(name, indexName)
	return segment || index || gathered(name) || name == StatusFile
}

// EstimatesFile holds the tables of marginal effects, contrasts and hypotheses that were computed from a run, for its report.
const EstimatesFile = "estimates.json"

// IsRunFile reports whether a slash-separated path within a run directory names a part of the run, or of draws derived
// from it. The lock, the status and temporary files do not count.
func IsRunFile(name string) bool {
	if dir, rest, ok := strings.Cut(name, "/"); ok {
		return isDerived(dir) && IsRunFile(rest)
	}
	return owned(name) && name != lockFile && name != StatusFile && !strings.HasSuffix(name, tempSuffix)
}

// isDerived reports whether name is that of a subdirectory with draws derived from the run's.
func isDerived(name string) bool {
	return name == PosteriorPredictive || name == PriorPredictive || name == Predictions || name == LogLikelihood
}

// gathered reports whether name is that of a table or a states file.
func gathered(name string) bool {
	_, draws := numbered(name, drawsName)
	_, beyond := numbered(name, beyondName)
	_, states := numbered(name, statesName)
	return draws || beyond || states
}

func segmentName(n int) string { return fmt.Sprintf("%s%06d%s", segmentPrefix, n, segmentSuffix) }

func indexName(n int) string { return fmt.Sprintf("%s%06d", indexPrefix, n) }

func drawsName(n int) string { return fmt.Sprintf("%s%06d%s", drawsPrefix, n, tableSuffix) }

func beyondName(n int) string { return fmt.Sprintf("%s%06d%s", beyondPrefix, n, tableSuffix) }

func statesName(n int) string { return fmt.Sprintf("%s%06d", statesPrefix, n) }

// numbered returns the n for which form(n) is name, or false if there is none.
func numbered(name string, form func(int) string) (n int, ok bool) {
	for _, c := range name {
		if c >= '0' && c <= '9' && n <= 1<<40 {
			n = 10*n + int(c-'0')
		}
	}
	return n, form(n) == name
}

// segments returns the numbers of the directory's segments in order.
func segments(dir string) ([]int, error) { return numbers(dir, segmentName) }

// numbers returns the sorted numbers of the files in dir whose names match form.
func numbers(dir string, form func(int) string) ([]int, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var out []int
	for _, e := range entries {
		if n, ok := numbered(e.Name(), form); ok {
			out = append(out, n)
		}
	}
	slices.Sort(out)
	return out, nil
}

// removal lists a run directory's files in deletion order: run.json first, so that a half-deleted directory is no
// longer a run. An error names any foreign files and suggests an alternative.
func removal(dir, instead string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	ours := false
	var paths, metadata, foreign []string
	for _, e := range entries {
		name := e.Name()
		path := filepath.Join(dir, name)
		switch {
		case name == JobFolder, name == dirlock.Folder:
		case desktop.IsMetadataEntry(e):
			metadata = append(metadata, path)
		case e.IsDir() && isDerived(name):
			if holder := inUse(path); holder != "" {
				return nil, inUseError(path, holder)
			}
			inner, err := removal(path, instead)
			if err != nil {
				return nil, err
			}
			paths = append(slices.Concat(paths, inner, leaseFiles(path)), filepath.Join(path, lockFile), path)
		case !e.Type().IsRegular() || !owned(name):
			foreign = append(foreign, name)
		case name == runFile:
			ours = true
			paths = append([]string{path}, paths...)
		case name == lockFile:
			ours = true // the lock is held and kept; a deleted subdirectory's lock goes with its contents
		default:
			paths = append(paths, path)
		}
	}
	if len(foreign) > 0 {
		return nil, fmt.Errorf("%s holds files that do not belong to a run (%s): nothing was removed; %smove them away",
			dir, phrase.Some(foreign, 3), instead)
	}
	if len(paths) > 0 && !ours {
		return nil, fmt.Errorf("%s holds %s but is not a run directory: nothing was removed; %smove it away",
			dir, filepath.Base(paths[0]), instead)
	}
	return append(paths, metadata...), nil
}

// prepare makes dir an empty, locked run directory, or says why it can't.
func prepare(fsys FS, dir string, overwrite bool) (*lock, error) {
	if err := fsys.Mkdir(dir); err != nil {
		return nil, diskError(dir, err)
	}
	paths, err := occupied(dir, overwrite)
	if err != nil {
		if holder := inUse(dir); holder != "" {
			err = inUseError(dir, holder)
		}
		return nil, err
	}
	l, err := acquire(fsys, dir)
	if lacksRoomForLock(dir, err) && clear(fsys, dir, paths) == nil {
		l, err = acquire(fsys, dir)
	}
	if err != nil {
		return nil, err
	}
	// Check again under the lock: another process may have finished a run here meanwhile.
	paths, err = occupied(dir, overwrite)
	// Only a job's leader borrows the lock. After any other writer, the job would mistake the new run for its own.
	if err == nil && len(paths) > 0 && !l.held.Borrowed {
		err = l.held.RemoveAll(filepath.Join(dir, JobFolder))
	}
	if err == nil {
		err = clear(l, dir, paths)
	}
	if err != nil {
		return nil, errors.Join(err, l.release())
	}
	return l, nil
}

// Vacant reports whether dir can take a run without deleting anything: it is missing, is empty, or holds only the lock
// file of a run that failed to start and a JobFolder.
func Vacant(dir string) bool {
	entries, err := desktop.ReadDir(dir)
	return err != nil || vacant(entries) // an unreadable directory fails later, on writing
}

func vacant(entries []os.DirEntry) bool {
	return !slices.ContainsFunc(entries, func(e os.DirEntry) bool {
		return e.Name() != lockFile && e.Name() != dirlock.Folder && e.Name() != JobFolder
	})
}

// occupied returns what has to be removed from dir, or an error if something is there and may not be removed.
func occupied(dir string, overwrite bool) ([]string, error) {
	entries, err := desktop.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	if vacant(entries) {
		return nil, nil
	}
	if overwrite {
		return removal(dir, "choose another --out, or ")
	}
	if _, err := os.Stat(filepath.Join(dir, runFile)); err == nil {
		return nil, message.Errorf("%s already holds a run: continue it with drey resume %s, replace it with --overwrite, or choose another --out", dir, dir)
	}
	return nil, message.Errorf("%s is not empty: choose another --out; drey resume continues a run, and --overwrite replaces one", dir)
}

func clear(fsys FS, dir string, paths []string) error {
	for _, p := range paths {
		if err := whileBusy(func() error { return fsys.Remove(p) }); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return diskError(p, err)
		}
	}
	if len(paths) == 0 {
		return nil
	}
	if err := fsys.SyncDir(dir); err != nil {
		return diskError(dir, err)
	}
	return nil
}
