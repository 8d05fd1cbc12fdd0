package main

import (
	"math"
	"math/rand/v2"

	"gonum.org/v1/gonum/floats"

	"github.com/drey-sampler/drey/pkg/model"
)

// This file has Stan programs in the units of their fields. They were written after the scouts of the search for modes had
// been tuned, and run only if they are named. Don't tune on them. The noise of each data set decides its modes' weights.

// naturalTargets returns seven programs that may have several modes, and then three with one.
func naturalTargets() []target {
	return ofKind(natural,
		simulated("natural-river-flow", riverFlow),
		simulated("natural-radiocarbon", radiocarbon),
		simulated("natural-epicentre", epicentre),
		simulated("natural-echo-delay", echoDelay),
		simulated("natural-orbit", orbit),
		simulated("natural-neutron-lifetime", neutronLifetime),
		simulated("natural-film-thickness", filmThickness),
		simulated("natural-arrhenius", arrhenius),
		simulated("natural-growth", broilerGrowth),
		simulated("natural-lethal-dose", lethalDose),
	)
}

// mapped returns f of each element.
func mapped(x []float64, f func(float64) float64) []float64 {
	return generate(len(x), func(i int) float64 { return f(x[i]) })
}

// regressor is a column whose coefficient has a normal prior.
type regressor struct {
	mean, sd float64
	x        []float64
}

// evidenceInUnits is linearEvidence, up to a constant, with a prior for each coefficient and sigma ~ normal(0, noise).
func evidenceInUnits(y []float64, noise float64, terms ...regressor) float64 {
	inUnit := func(b float64, x []float64) []float64 { return floats.ScaleTo(make([]float64, len(x)), 2*b/noise, x) }
	var columns [][]float64
	for _, t := range terms {
		y = plus(y, -t.mean, t.x)
		columns = append(columns, inUnit(t.sd, t.x))
	}
	return linearEvidence(inUnit(1, y), 1, columns...)
}

// logSharedOffset is the log density, up to a constant, of normal errors that share an offset ~ normal(0, offsetSD).
func logSharedOffset(errors []float64, sd, offsetSD float64) float64 {
	n, sum := float64(len(errors)), floats.Sum(errors)
	scatter := floats.Dot(errors, errors) - sum*sum/n
	return -scatter/(2*sd*sd) + logNormal(sum/n, math.Sqrt(offsetSD*offsetSD+sd*sd/n))
}

// riverFlow fits one gradual change to annual flows in m³/s, which fell twice.
func riverFlow(r *rand.Rand) problem {
	year := generate(90, func(i int) float64 { return float64(1931 + i) })
	step := func(at, width float64) []float64 {
		return mapped(year, func(t float64) float64 { return logistic((t - at) / width) })
	}
	flow := plus(plus(plus(normals(r, 90, 60), 900, ones(90)), -130, step(1954, 1)), -130, step(1997, 1))
	return stanProblem(`parameters { real onset; real<lower=0> width; real before; real change; real<lower=0> sigma; }
		model {
			onset ~ normal(1975, 20); width ~ lognormal(0, 0.5); before ~ normal(800, 300); change ~ normal(0, 200); sigma ~ normal(0, 150);
			flow ~ normal(before + change * inv_logit((year - onset) / width), sigma);
		}`, model.Data{"year": year, "flow": flow}, func() []truth {
		return marginalOf(density{lo: 1925, hi: 2025, cells: 200}, density{lo: -3, hi: 4, cells: 14}, func(onset, u float64) float64 {
			evidence := evidenceInUnits(flow, 150, regressor{800, 300, ones(90)}, regressor{0, 200, step(onset, math.Exp(u))})
			return logNormal(onset-1975, 20) + logNormal(u, 0.5) + evidence
		}).truths("onset")
	})
}

// radiocarbon calibrates three dates of one sample, in years before 1950, against a curve with wiggles.
func radiocarbon(r *rand.Rand) problem {
	curve := func(age float64) float64 { return 0.9*age + 160 + 70*math.Sin(age/33) + 25*math.Sin(age/14) }
	dates := plus(normals(r, 3, 20), curve(2400+400*r.Float64())+8*r.NormFloat64(), ones(3))
	return stanProblem(`parameters { real<lower=2000, upper=3200> age; real bias; }
		model { bias ~ normal(0, 8); dates ~ normal(0.9 * age + 160 + 70 * sin(age / 33) + 25 * sin(age / 14) + bias, 20); }`,
		model.Data{"dates": dates}, func() []truth {
			return density{2000, 3200, 1200, func(age float64) float64 {
				return logSharedOffset(plus(dates, -curve(age), ones(3)), 20, 8)
			}}.truths("age")
		})
}

// epicentre locates an earthquake, in UTM metres, from arrival times in seconds at stations along a valley. Its mirror image
// across the valley fits nearly as well.
func epicentre(r *rand.Rand) problem {
	east, north := jittered(r, 7, 470e3, 530e3), plus(normals(r, 7, 250), 4210e3, ones(7))
	travel := func(x, y float64) []float64 {
		return generate(7, func(i int) float64 { return math.Hypot(math.Hypot(east[i]-x, north[i]-y), 8000) / 5800 })
	}
	arrival := plus(plus(normals(r, 7, 0.05), 32, ones(7)), 1, travel(505e3, 4228e3))
	return stanProblem(`parameters { real northing; real easting; real origin; }
		model {
			northing ~ normal(4210000, 30000); easting ~ normal(500000, 30000); origin ~ normal(30, 10);
			arrival ~ normal(origin + sqrt(square(east - easting) + square(north - northing) + 8000^2) / 5800, 0.05);
		}`, model.Data{"east": east, "north": north, "arrival": arrival}, func() []truth {
		return marginalOf(density{lo: 4160e3, hi: 4260e3, cells: 200}, density{lo: 480e3, hi: 530e3, cells: 50}, func(y, x float64) float64 {
			late := plus(plus(arrival, -30, ones(7)), -1, travel(x, y))
			return logNormal(y-4210e3, 30e3) + logNormal(x-500e3, 30e3) + logSharedOffset(late, 0.05, 10)
		}).truths("northing")
	})
}

// echoDelay times an ultrasonic echo of 40 kHz, in µs and mV. The fit may skip whole cycles.
func echoDelay(r *rand.Rand) problem {
	t := generate(160, func(i int) float64 { return float64(5400 + 5*i) })
	pulse := func(delay float64) []float64 {
		return mapped(t, func(t float64) float64 {
			return math.Exp(logNormal((t-delay)/60, 1)) * math.Cos(2*math.Pi*(t-delay)/25)
		})
	}
	voltage := plus(normals(r, len(t), 25), 80, pulse(5700+200*r.Float64()))
	return stanProblem(`parameters { real delay; real amplitude; real<lower=0> sigma; }
		model {
			delay ~ normal(5800, 150); amplitude ~ normal(100, 40); sigma ~ normal(0, 50);
			voltage ~ normal(amplitude * exp(-square((t - delay) / 60) / 2) .* cos(2 * pi() * (t - delay) / 25), sigma);
		}`, model.Data{"t": t, "voltage": voltage}, func() []truth {
		return density{5400, 6200, 800, func(delay float64) float64 {
			return logNormal(delay-5800, 150) + evidenceInUnits(voltage, 50, regressor{100, 40, pulse(delay)})
		}}.truths("delay")
	})
}

// orbit fits a circular orbit to radial velocities in m/s from three observing runs, in Julian days. The gaps make aliases.
func orbit(r *rand.Rand) problem {
	jd := generate(24, func(i int) float64 { return float64(2460310+i/8*59+i%8) + 0.6 + 0.2*r.Float64() })
	wave := func(period, phase float64) []float64 {
		return mapped(jd, func(t float64) float64 { return math.Sin(2*math.Pi*(t-2460370)/period + phase) })
	}
	velocity := plus(plus(normals(r, 24, 6), -21400, ones(24)), 18, wave(8+8*r.Float64(), 2*math.Pi*r.Float64()))
	return stanProblem(`parameters { real<lower=0> period; real a; real b; real systemic; real<lower=0> jitter; }
		model {
			vector[24] phase = 2 * pi() * (jd - 2460370) / period;
			period ~ lognormal(2.5, 0.6); a ~ normal(0, 30); b ~ normal(0, 30); systemic ~ normal(-21400, 100); jitter ~ normal(0, 10);
			velocity ~ normal(systemic + a * sin(phase) + b * cos(phase), jitter);
		}`, model.Data{"jd": jd, "velocity": velocity}, func() []truth {
		return density{-0.5, 5.5, 6000, func(u float64) float64 {
			sine, cosine := regressor{0, 30, wave(math.Exp(u), 0)}, regressor{0, 30, wave(math.Exp(u), math.Pi/2)}
			return logNormal(u-2.5, 0.6) + evidenceInUnits(velocity, 10, regressor{-21400, 100, ones(24)}, sine, cosine)
		}}.truthsOf("period", math.Exp)
	})
}

// neutronLifetime is a robust average, in seconds, of experiments by two methods that disagree.
func neutronLifetime(r *rand.Rand) problem {
	quoted := mapped(unitUniforms(r, 8), func(u float64) float64 { return 0.4 + 0.8*u })
	measured := generate(8, func(i int) float64 { return 878 + 10*float64(i%2) + quoted[i]*r.NormFloat64() })
	return stanProblem(`parameters { real lifetime; real<lower=0> inflation; }
		model { lifetime ~ normal(880, 20); inflation ~ lognormal(0, 0.3); measured ~ cauchy(lifetime, inflation * quoted); }`,
		model.Data{"measured": measured, "quoted": quoted}, func() []truth {
			return marginalOf(density{lo: 850, hi: 915, cells: 260}, density{lo: -2, hi: 3, cells: 20}, func(lifetime, u float64) float64 {
				sum := logNormal(lifetime-880, 20) + logNormal(u, 0.3)
				for i, y := range measured {
					sum += logStudent((y-lifetime)/(math.Exp(u)*quoted[i]), 1) - u
				}
				return sum
			}).truths("lifetime")
		})
}

// filmThickness counts the photons that an oxide film reflects, with lengths in nm. The order of interference is uncertain.
func filmThickness(r *rand.Rand) problem {
	wavelength := generate(13, func(i int) float64 { return float64(600 + 5*i) })
	reflected := func(thickness float64) []float64 {
		return mapped(wavelength, func(w float64) float64 { return 1 + 0.3*math.Cos(4*math.Pi*1.46*thickness/w) })
	}
	photons := make([]int, len(wavelength))
	for i, share := range reflected(1200 + 600*r.Float64()) {
		for clock := r.ExpFloat64(); clock < 400*share; clock += r.ExpFloat64() {
			photons[i]++
		}
	}
	return stanProblem(`parameters { real<lower=0> thickness; real<lower=0> flux; }
		model {
			thickness ~ normal(1500, 400); flux ~ gamma(16, 0.04);
			photons ~ poisson(flux * (1 + 0.3 * cos(4 * pi() * 1.46 * thickness ./ wavelength)));
		}`, model.Data{"wavelength": wavelength, "photons": photons}, func() []truth {
		return density{0, 4000, 2000, func(thickness float64) float64 {
			sum, shape, rate := logNormal(thickness-1500, 400), 16.0, 0.04
			for i, share := range reflected(thickness) {
				sum += float64(photons[i]) * math.Log(share)
				shape, rate = shape+float64(photons[i]), rate+share
			}
			return sum - shape*math.Log(rate)
		}}.truths("thickness")
	})
}

// arrhenius estimates an activation energy in J/mol from rate constants at temperatures in K.
func arrhenius(r *rand.Rand) problem {
	kelvin := jittered(r, 15, 295, 345)
	coldness := mapped(kelvin, func(t float64) float64 { return 1 / (8.314 * t) })
	logRate := plus(plus(normals(r, 15, 0.1), 24, ones(15)), -78e3, coldness)
	return stanProblem(`parameters { real<lower=0> Ea; real log_A; real<lower=0> sigma; }
		model {
			Ea ~ normal(80000, 30000); log_A ~ normal(25, 10); sigma ~ normal(0, 0.5);
			k ~ lognormal(log_A - Ea ./ (8.314 * kelvin), sigma);
		}`, model.Data{"kelvin": kelvin, "k": mapped(logRate, math.Exp)}, func() []truth {
		return density{40e3, 120e3, 160, func(energy float64) float64 {
			return logNormal(energy-80e3, 30e3) + evidenceInUnits(plus(logRate, energy, coldness), 0.5, regressor{25, 10, ones(15)})
		}}.truths("Ea")
	})
}

// broilerGrowth fits a Gompertz curve to weights in grams at ages in days.
func broilerGrowth(r *rand.Rand) problem {
	day := generate(24, func(i int) float64 { return float64(7 + 3*i) })
	curve := func(inflection, rate float64) []float64 {
		return mapped(day, func(t float64) float64 { return math.Exp(-math.Exp(-rate * (t - inflection))) })
	}
	grams := plus(normals(r, 24, 60), 5200, curve(36, 0.042))
	return stanProblem(`parameters { real inflection; real<lower=0> rate; real adult; real<lower=0> sigma; }
		model {
			inflection ~ normal(35, 10); rate ~ lognormal(-3, 0.5); adult ~ normal(5000, 1500); sigma ~ normal(0, 200);
			grams ~ normal(adult * exp(-exp(-rate * (day - inflection))), sigma);
		}`, model.Data{"day": day, "grams": grams}, func() []truth {
		return marginalOf(density{lo: 28, hi: 48, cells: 40}, density{lo: -4, hi: -2.5, cells: 30}, func(inflection, u float64) float64 {
			evidence := evidenceInUnits(grams, 200, regressor{5000, 1500, curve(inflection, math.Exp(u))})
			return logNormal(inflection-35, 10) + logNormal(u+3, 0.5) + evidence
		}).truths("inflection")
	})
}

// lethalDose fits a log-logistic curve to the deaths among 20 animals at each dose in mg/kg.
func lethalDose(r *rand.Rand) problem {
	dose := []float64{50, 100, 200, 400, 800, 1600}
	deaths := make([]int, len(dose))
	for i, d := range dose {
		for range 20 {
			deaths[i] += int(below(logistic(2.2 * math.Log(d/320)))(r.Float64()))
		}
	}
	return stanProblem(`parameters { real<lower=0> ld50; real<lower=0> hill; }
		model { ld50 ~ normal(400, 300); hill ~ lognormal(0.5, 0.7); deaths ~ binomial_logit(20, hill * log(dose / ld50)); }`,
		model.Data{"dose": dose, "deaths": deaths}, func() []truth {
			return marginalOf(density{lo: 50, hi: 1500, cells: 145}, density{lo: -2, hi: 4, cells: 24}, func(ld50, u float64) float64 {
				sum := logNormal(ld50-400, 300) + logNormal(u-0.5, 0.7)
				for i, d := range dose {
					logit := math.Exp(u) * math.Log(d/ld50)
					sum += float64(deaths[i])*logit - 20*math.Log1p(math.Exp(logit))
				}
				return sum
			}).truths("ld50")
		})
}
