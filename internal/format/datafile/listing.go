package datafile

// Data in object storage are listed once, and every read asks for the listed version. A file that is replaced meanwhile
// is therefore an error, never a mixture of old and new rows.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/format/lakehouse"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/system/trouble"
)

// listing holds the objects that a URL names, and those that were seen while looking for them.
type listing struct {
	ctx context.Context // of all reads

	failure atomic.Pointer[error] // the last one of the storage

	mu      sync.Mutex // guards the following fields until locate returns; they are constant afterwards
	objects map[string]objectstore.Object
	listed  []listedPrefix
}

// listedPrefix is the result of a request to list.
type listedPrefix struct {
	prefix string
	urls   []string // sorted
}

func newListing(ctx context.Context) *listing {
	return &listing{ctx: objectstore.ForData(ctx), objects: map[string]objectstore.Object{}}
}

// noted records the error of a read if the storage has caused it, and returns it.
func (l *listing) noted(err error) error {
	if trouble.Of(err) != nil {
		l.failure.Store(&err)
	}
	return err
}

// watch returns a function that replaces an operation's error, even nil, if the storage has failed since, or the context
// has ended. Readers take a failed read for an unusable column, another dialect or missing metadata, so their result
// would depend on the outage. l may be nil.
func (l *listing) watch() func(*error) {
	if l == nil {
		return func(*error) {}
	}
	before := l.failure.Load()
	return func(err *error) {
		if last := l.failure.Load(); last != before {
			*err = *last
		}
		*err = cmp.Or(context.Cause(l.ctx), *err)
	}
}

func (l *listing) add(objects ...objectstore.Object) (urls []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range objects {
		l.objects[o.URL], urls = o, append(urls, o.URL)
	}
	return urls
}

// below returns the sorted URLs that begin with prefix. It makes no request if an earlier one covered them, so looking for
// a table's metadata in each of a thousand partitions costs nothing.
func (l *listing) below(prefix string) ([]string, error) {
	if urls, ok := l.recall(prefix); ok {
		return urls, nil
	}
	objects, err := objectstore.List(l.ctx, prefix)
	if errors.Is(err, objectstore.ErrUnavailable) { // a refusal may only mean that the credentials cover a part of the bucket
		return nil, l.noted(err)
	}
	if err != nil {
		return nil, err
	}
	urls := l.add(objects...)
	slices.Sort(urls)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.listed = append(l.listed, listedPrefix{prefix: prefix, urls: urls})
	return slices.Clone(urls), nil
}

func (l *listing) recall(prefix string) (urls []string, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.IndexFunc(l.listed, func(p listedPrefix) bool { return strings.HasPrefix(prefix, p.prefix) })
	if i < 0 {
		return nil, false
	}
	all := l.listed[i].urls
	for k, _ := slices.BinarySearch(all, prefix); k < len(all) && strings.HasPrefix(all[k], prefix); k++ {
		urls = append(urls, all[k])
	}
	return urls, true
}

func (l *listing) selection(url string) (lakehouse.Selection, error) {
	single := lakehouse.Selection{Path: url, Kind: lakehouse.File, Files: []string{url}}
	one, statErr := objectstore.Stat(l.ctx, url)
	if statErr == nil && one.Size > 0 { // some servers answer for a folder as for an empty object
		l.add(one)
		return single, nil
	}
	// Credentials that may list only some prefixes are refused instead of being told that there is no such object.
	if statErr != nil && !errors.Is(statErr, fs.ErrNotExist) && !errors.Is(statErr, fs.ErrPermission) {
		return single, statErr
	}
	if lakehouse.IsPattern(url) {
		matches, err := l.filesMatching(url)
		if err != nil || len(matches) > 0 {
			return lakehouse.Selection{Path: url, Kind: lakehouse.Pattern, Files: matches}, err
		}
	}
	inside, err := l.inFolder(url) // its name may have brackets
	folder := lakehouse.Selection{Path: url, Kind: lakehouse.Folder, Files: inside}
	switch {
	case len(inside) > 0:
		return folder, nil
	case statErr == nil && err == nil:
		l.add(one)
		return single, nil
	case err == nil && lakehouse.IsPattern(url):
		return lakehouse.Selection{Path: url, Kind: lakehouse.Pattern}, noFiles(url, "no such files")
	case errors.Is(statErr, fs.ErrPermission) && (err == nil || errors.Is(err, fs.ErrPermission)):
		return folder, statErr
	case err != nil:
		return folder, err
	}
	return folder, noFiles(url, "no such file")
}

// candidates returns the URLs that begin like a pattern of path.Match.
func (l *listing) candidates(pattern string) ([]string, error) {
	if _, err := objectstore.Parse(pattern); err != nil {
		return nil, err
	}
	if _, err := path.Match(pattern, ""); err != nil {
		return nil, fmt.Errorf("%s: %w", pattern, err)
	}
	if i := strings.IndexAny(pattern, `*?[\`); i >= 0 {
		return l.below(pattern[:i])
	}
	return l.below(pattern)
}

func (l *listing) glob(pattern string) ([]string, error) {
	urls, err := l.candidates(pattern)
	return matching(pattern, urls), err
}

// matching removes the URLs that a valid pattern does not select.
func matching(pattern string, urls []string) []string {
	if r, ok := lakehouse.ParseRecursive(pattern); ok {
		return slices.DeleteFunc(urls, func(url string) bool { return !r.Selects(url) })
	}
	return withoutHidden(pattern, slices.DeleteFunc(urls, func(url string) bool {
		matches, _ := path.Match(pattern, url)
		return !matches
	}))
}

// filesMatching returns the objects that match a pattern, and those in the partition folders that do.
func (l *listing) filesMatching(pattern string) ([]string, error) {
	pattern = strings.TrimSuffix(pattern, "/")
	urls, err := l.candidates(pattern)
	if err != nil {
		return nil, err
	}
	if _, ok := lakehouse.ParseRecursive(pattern); ok {
		return matching(pattern, urls), nil
	}
	depth := strings.Count(pattern, "/") + 1
	var folders []string
	for _, url := range urls {
		names := strings.Split(url, "/")
		if len(names) > depth && lakehouse.IsPartition(names[depth-1]) {
			folders = append(folders, strings.Join(names[:depth], "/"))
		}
	}
	files := matching(pattern, urls)
	for _, folder := range matching(pattern, slices.Compact(folders)) {
		inside, err := l.inFolder(folder)
		if err != nil {
			return nil, err
		}
		files = append(files, inside...)
	}
	return files, nil
}

// inFolder is filesIn for a URL.
func (l *listing) inFolder(url string) ([]string, error) {
	return withPartitions(func(skips func(string) bool) ([]string, error) { return l.filesBelow(url, skips) })
}

func (l *listing) filesBelow(url string, skips func(name string) bool) (files []string, err error) {
	prefix := objectstore.Join(url, "")
	all, err := l.below(prefix)
	for _, file := range all {
		names := strings.Split(strings.TrimPrefix(file, prefix), "/")
		if slices.ContainsFunc(names, skips) {
			continue
		}
		for _, folder := range names[:len(names)-1] {
			if !lakehouse.IsPartition(folder) {
				return nil, strayFolder(url, folder)
			}
		}
		files = append(files, file)
	}
	return files, err
}

// Names implements lakehouse.Storage.
func (l *listing) Names(dir, prefix string) (names []string, err error) {
	urls, err := l.below(objectstore.Join(dir, prefix))
	for _, url := range urls {
		if name := strings.TrimPrefix(url, objectstore.Join(dir, "")); !strings.Contains(name, "/") {
			names = append(names, name)
		}
	}
	return names, err
}

// Exists implements lakehouse.Storage.
func (l *listing) Exists(url string) (bool, error) {
	l.mu.Lock()
	_, isListed := l.objects[url]
	l.mu.Unlock()
	if isListed {
		return true, nil
	}
	object, err := objectstore.Stat(l.ctx, url)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case errors.Is(err, objectstore.ErrUnavailable):
		return false, l.noted(err)
	case err != nil:
		return false, err
	}
	l.add(object)
	return true, nil
}

// ReadFile implements lakehouse.Storage.
func (l *listing) ReadFile(url string) ([]byte, error) {
	l.mu.Lock()
	object := l.objects[url]
	l.mu.Unlock()
	content, err := object.ReadAll(l.ctx)
	if errors.Is(err, objectstore.ErrUnavailable) {
		return nil, l.noted(err)
	}
	return content, err
}
