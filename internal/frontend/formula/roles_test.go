package formula

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// rolesData has columns whose names look like those of parameters.
func rolesData() model.Data {
	data := model.Data{}
	for k, name := range []string{"y", "z", "x", "shape", "sd_income", "r_g2", "gap"} {
		values := make([]float64, 24)
		for i := range values {
			values[i] = 2 + math.Sin(float64((i+1)*(k+1)*(i+k+2)))
		}
		data[name] = values
	}
	data["gap"].([]float64)[3] = math.NaN()
	data["g"] = slices.Repeat([]string{"a", "b", "c", "d"}, 6)
	data["size"] = slices.Repeat([]string{"s", "m", "l"}, 8)
	data["t"] = slices.Repeat([]float64{1, 2, 3, 4, 5, 6}, 4)
	return data
}

// TestRoles checks the role of every site that some formulas declare. Sites that are not listed are coefficients.
func TestRoles(t *testing.T) {
	const sizes = "; levels size = s|m|l"
	for text, want := range map[string]map[Role]string{
		"y ~ x + shape + sd_income * r_g2 + (1 + x | g)": {
			RoleIntercept: "Intercept", RoleGroupSD: "sd_g", RoleGroupCorrelation: "cor_g", RoleGroupEffect: "r_g", RoleFamily: "sigma",
		},
		"y ~ 1; sigma ~ shape + (1 | g); family student": {
			RoleIntercept: "Intercept sigma_Intercept", RoleGroupSD: "sd_sigma_g", RoleGroupEffect: "r_sigma_g", RoleFamily: "nu",
		},
		"size ~ x; family cumulative" + sizes: {RoleIntercept: "threshold"},
		"mvbind(y, z) ~ x":                    {RoleIntercept: "y_Intercept z_Intercept", RoleFamily: "y_sigma z_sigma cor_y_z"},
		"y ~ s(x, k = 5) + gp(z, k = 4) + rw1(t)": {
			RoleIntercept: "Intercept", RoleFamily: "sigma", RoleHyperparameter: "sd_s(x) sd_gp(z) length_gp(z) sd_rw1(t)",
			RoleLatent: "s(x) gp(z)_weights rw1(t)",
		},
		"y ~ mo(size) + me(x, z) + mi(gap)" + sizes: {
			RoleIntercept: "Intercept gap_Intercept", RoleFamily: "sigma gap_sigma",
			RoleHyperparameter: "steps_mo(size) mean_me(x) sd_me(x)", RoleLatent: "true_x gap_missing",
		},
		"y ~ r * x; r ~ g; prior r ~ Normal(0, 1)": {RoleIntercept: "r_Intercept", RoleFamily: "sigma"},
	} {
		f, err := Read(text)
		if err != nil {
			t.Fatal(err)
		}
		m, err := f.New(model.F64, "m", rolesData())
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		graph, err := model.StructureOf(m)
		if err != nil {
			t.Fatal(err)
		}
		var sites, columns []string
		for _, s := range graph.Sites {
			if s.Kind != model.Observed && s.Kind != model.FactorSite {
				sites = append(sites, s.Name)
			}
		}
		for _, c := range m.Columns {
			columns = append(columns, c.Name)
		}
		roles := map[string]Role{}
		for _, site := range sites {
			roles[site] = RoleCoefficient
		}
		for role, names := range want {
			for _, site := range strings.Fields(names) {
				if roles[site] = role; !slices.Contains(sites, site) {
					t.Errorf("%s has no site %s among %q", text, site, sites)
				}
			}
		}
		for site, role := range roles {
			if got := RoleOf(site, sites, columns); got != role {
				t.Errorf("%s: %s has role %d, want %d", text, site, got, role)
			}
		}
	}
}

func TestDescribe(t *testing.T) {
	f, b := built(t, "g ~ x:price; prior x:price ~ Normal(0, 1)", few())
	d := b.describe()
	if want := "g: family bernoulli, link logit"; len(d.Families) != 1 || !strings.HasPrefix(d.Lines()[0], want) {
		t.Errorf("families %q, want %q", d.Families, want)
	}
	if want := "x:price ~ Normal(0, 1): interaction; 90 % from -1.6 to 1.6"; len(d.Priors) != 2 || d.Lines()[1] != want ||
		d.Priors[0].Centred || !d.Priors[1].Centred {
		t.Errorf("priors %v, want %q and a centred intercept's", d.Priors, want)
	}
	if got := AsWritten(f.Stored()); got != f.Text {
		t.Errorf("the stored text is shown as %q, want %q", got, f.Text)
	}
	if got := Equations("# y ~ 1\ny ~ x +\n  z; sigma ~ x\nfamily student\nprior x ~ Normal(0, 1)"); got != "y ~ x + z; sigma ~ x" {
		t.Errorf("equations %q", got)
	}
}

func TestParameterLinks(t *testing.T) {
	for text, want := range map[string][]model.ParameterLink{
		"y ~ x + shape":                                     nil,
		"y ~ x; nu + sigma ~ x; family student":             {{Parameter: "sigma", Link: "log"}, {Parameter: "nu", Link: "log"}},
		"t ~ x\nzi ~ 0 + g\nfamily zero_inflated_poisson":   {{Parameter: "zi", Link: "logit"}},
		"y ~ beta * x; beta ~ 1; prior beta ~ Normal(0, 1)": nil,
	} {
		_, b := built(t, text, rolesData())
		if got := b.describe().Links; !slices.Equal(got, want) {
			t.Errorf("%s: links %q, want %q", text, got, want)
		}
	}
}
