package prepared

import (
	"strings"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// CoordinateLabel names an unconstrained coordinate by its element, or by its site if the two don't correspond. It
// returns "" for a negative axis.
func CoordinateLabel(m *model.Manifest, axis int) string {
	for _, site := range m.Sites {
		at := axis - site.Offset
		if !site.IsLatent() || at < 0 || at >= site.UnconstrainedSize {
			continue
		}
		if site.Kind == model.Auxiliary {
			return strings.TrimSuffix(site.Name, "_base")
		}
		if labels := store.Labels(SiteOf(m, site, store.Latent)); len(labels) == site.UnconstrainedSize {
			return labels[at]
		}
		return site.Name
	}
	return ""
}
