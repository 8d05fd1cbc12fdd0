"""numpyro_model: a NumPyro model with its data as a program file."""

from functools import partial

import jax
import jax.numpy as jnp
import numpy as np
import numpyro
from numpyro import handlers
from numpyro.distributions import biject_to
from numpyro.infer import init_to_uniform
from numpyro.infer.util import compute_log_probs, constrain_fn, potential_energy, unconstrain_fn

from drey_export import betainc, circulant, constraint, enumeration, file, index_guards, indices, layout, negative_binomial, observations, sampled_indices, whole, widening
from drey_export import array_cache, host, numpyro_fingerprint, params, reuse
from drey_export import minibatches as subsampled
from drey_export.arguments import Arguments
from drey_export.conditional import Conditional
from drey_export.errors import ExportError, place, tracing, words_of
from drey_export.guide import MAX_STORED, Guide
from drey_export.lowering import needed_by, spec
from drey_export.messengers import Comparable, DefaultKey, Places, Staged, SteadyCarry, Unvalidated, distribution, is_factor
from drey_export.outline import outline
from drey_export.points import Points
from drey_export.predict import WHICH, Draws, key_of


@host.on_cpu()
@array_cache.bypassed()
def numpyro_model(
    model,
    args=(),
    kwargs=None,
    path="model.drey",
    *,
    name=None,
    dims=None,
    coords=None,
    precision="f64",
    forward_mode_differentiation=False,
    drawn=(),
    fit_params=False,
    guide=None,
    gibbs=None,
    minibatches=False,
):
    """Writes model(*args, **kwargs) as the program file `path`.

    The model is what NumPyro's NUTS would sample: its log density on unconstrained space with Jacobians, JAX's gradient of
    it, and the values of latent and deterministic sites. Arrays among the arguments become data of the file; numbers
    and text, such as sizes, become part of the programs. Plates name dimensions; dims maps a site to the names of its last
    dimensions and coords a dimension to the labels of its elements, as in ArviZ.

    Discrete latent sites are summed out where that can be done. Chains draw the others, and those that drawn names.

    The model is traced in JAX's current mode, so it has the dtypes and random numbers that it has in NumPyro. precision is that of the
    file: 'f64', or 'f32', which needs jax_enable_x64 to be off. forward_mode_differentiation is as in numpyro.infer.NUTS: for
    models with loops of unknown length; None finds out. Raises ExportError for what can't be exported. Returns the values that sites of
    numpyro.param have, which are no part of what is sampled. With fit_params the file is for `drey fit`, which then finds their values;
    a tree of arrays is stored as one vector. guide is a NumPyro guide for `drey fit --guide own`; with fit_params a fit stores its
    parameters too, if they have at most 1,000 elements in all.
    gibbs is the pair (gibbs_fn, gibbs_sites) of NumPyro's HMCGibbs, for `drey run --gibbs 'own: SITES'`.
    With minibatches, plates of the model and the guide may have a subsample_size, and `drey fit` reads that many rows in each step.
    """
    kwargs = dict(kwargs or {})
    name = name or _name(model)
    file.check_name(name)
    float_dtype = file.check_precision(precision, widens=True)
    model = SteadyCarry(subsampled.AllRows(model) if minibatches else model)
    places = Places(model)
    trace = outline(places, args, kwargs) or _trace(places, args, kwargs)
    places.check_params()
    for site, message in trace.items():
        with places.about(site):
            _check(site, message)
    arguments = Arguments(model, args, kwargs, precision)
    fixed = {k: s["value"] for k, s in trace.items() if s["type"] in ("param", "mutable")}
    options = dict(name=name, dims=dims, coords=coords, precision=precision, forward=forward_mode_differentiation, drawn=drawn)
    conditional = None if gibbs is None else Conditional(*gibbs)
    if conditional:
        drawn = [*drawn, *(k for k in conditional.sites if k in trace and k not in drawn and enumeration.is_discrete(trace[k]))]
    batched = minibatches and subsampled.requested(trace)
    reusable = guide is None and gibbs is None and not (fit_params and fixed) and not batched
    cache = numpyro_fingerprint.lookup(handlers.substitute(model, data=fixed), arguments, trace, options if reusable else None)
    if earlier := cache.find():
        earlier.write(path)
        return fixed
    guide = None if guide is None else Guide(guide, args, kwargs)
    if guide and guide.plates and not minibatches:
        raise ExportError(f"the guide's plate {next(iter(guide.plates))!r} is subsampled: export it with minibatches=True")
    plates = subsampled.shared(trace, guide.plates if guide else {}) if minibatches else {}
    used = params.in_density(model, args, kwargs, fixed) if fit_params else []
    fitted = _fitted(trace, used, places, guide) if fit_params else {}
    if fit_params:
        _check_mutable(model, args, kwargs, trace, fitted, places)
    if guide:
        fixed |= {k: guide.values[k] for k in fitted if k not in fixed}
    points = Points(handlers.substitute(model, data=fixed), fitted)
    if points.origins:
        places = Places(points)
        trace = outline(places, args, kwargs) or _trace(places, args, kwargs)
    with tracing(), betainc.differentiable(), circulant.in_real_numbers(), negative_binomial.stable():
        export, notes = _divided(partial(_Model, points, trace, arguments, float_dtype), trace, places, drawn)
        if plates and (discrete := [*export.discrete, *export.whole]):  # NumPyro would scale the terms inside their sums
            notes.append(subsampled.ALL_ROWS.format(discrete[0]))
        else:
            export.plates = plates
        programs, outputs = export.trace_programs(forward_mode_differentiation, guide, conditional)
        sites = export.sites(outputs, programs.given_data())

    def elsewhere(operations):
        found = programs.scored_with(operations)
        return f"the density of {found[0]!r}, {places.of(found[0])}" if found else ""

    with widening.x64(precision == "f64"):
        notes += indices.notes(indices.of_programs(programs)) + sampled_indices.notes(programs, sites)
        index_guards.install(programs)
        lowered, refused = programs.lower(optional=("site_log_density", "predictive", "prior", "data_check", "start"), elsewhere=elsewhere)
    export.unavailable.update({k: why for k, why in refused.items() if k in ("predictive", "prior")})
    manifest = {
        "model": name,
        "language": "numpyro",
        "float": precision,
        "dimension": export.layout.dimension,
        **layout.apply_dims(sites, dims, coords),
        "sites": sites,
        "unavailable": export.unavailable,
        **({"summed_out": list(export.discrete)} if export.discrete else {}),
        **({"conditional_sites": conditional.sites} if conditional else {}),
        **({"plates": subsampled.described(export.plates)} if export.plates else {}),
        **({"notes": notes} if notes else {}),
    }
    finished = reuse.Export(manifest, lowered, programs)
    finished.write(path)
    cache.keep(finished)
    return fixed


def _fitted(trace, used, places, guide):
    """The params that become sites, by name. A large guide's own are only in the fit's checkpoint."""
    fitted = {}
    for name, site in trace.items():
        if site["type"] == "param" and name in used:
            with places.about(name):
                try:
                    fitted[name] = params.Fitted(name, site)
                except ExportError as e:
                    raise ExportError(f"{e}; {params.KEEP_FIXED}") from None
    if guide is None:
        return fitted
    fitted |= {k: param for k, param in guide.params.items() if k in fitted}  # as in SVI, the guide's initial value counts
    own = {k: param for k, param in guide.params.items() if k not in fitted}
    size = sum(param.first.size for param in own.values())
    return fitted | own if size <= MAX_STORED else fitted


def _check_mutable(model, args, kwargs, trace, fitted, places):
    """Refuses state that a run of the model changes: NumPyro's SVI carries it from step to step, and a fit can't."""
    before = {k: s["value"] for k, s in trace.items() if s["type"] == "mutable"}
    if not before:
        return
    values = {k: s["value"] for k, s in trace.items() if s["type"] == "param"}
    values |= jax.tree.map(lambda x: x, before)  # new containers, which the model changes in place
    after = _trace(Places(Points(handlers.substitute(model, data=values), fitted)), args, kwargs)
    for name in before:
        old, new = jax.tree.leaves(before[name]), jax.tree.leaves(after[name]["value"])
        if len(old) != len(new) or not all(x is y or np.all(x == y) for x, y in zip(old, new)):
            with places.about(name):
                raise ExportError(
                    f"the model changes its mutable state {name!r}, which a fit can't update: remove it, as by LayerNorm in the place "
                    f"of BatchNorm; {params.KEEP_FIXED}"
                )


def _divided(export, trace, places, drawn):
    """The model with its discrete sites divided into those that are summed out and those that chains draw, and what a run says of that.

    export makes it, given the names of the latter: those in drawn and those whose values can't be listed, or all where the others can't be summed out.
    """
    discrete = {k: s for k, s in trace.items() if enumeration.is_discrete(s)}
    asked = whole.asked(drawn, discrete)
    unlisted = [k for k, s in discrete.items() if k not in asked and not enumeration.is_listed(s)]

    def drawing(names):
        for k in names:
            with places.about(k):
                enumeration.check_drawn(k, discrete[k])
        return export(names)

    try:
        model = drawing([*asked, *unlisted])
        model.check_sums()
    except enumeration.Unsummable as e:
        return drawing(list(discrete)), [whole.note([k for k in discrete if k not in asked], str(e))]
    return model, [whole.note(unlisted, "NumPyro can't list the values")] if unlisted else []


def _name(model):
    while getattr(model, "fn", None) is not None:
        model = model.fn
    return getattr(model, "__name__", "model")


# Starts that are tried, as NumPyro does, until one has legal parameters everywhere: an equation's solution may leave the floats,
# for example.
_STARTS = 100


def _trace(model, args, kwargs):
    """One run of the model, which is within Places, at a random position, which checks the parameters of its distributions."""
    for seed in range(_STARTS):
        started = handlers.substitute(handlers.seed(model, rng_seed=seed), substitute_fn=init_to_uniform())
        with numpyro.validation_enabled():
            try:
                return handlers.trace(started).get_trace(*args, **kwargs)
            except Exception as e:  # whatever a model raises
                first = first if seed else e
                if "invalid" not in str(e):  # NumPyro's word for parameters; other mistakes don't depend on the start
                    break
    model.check_params()
    columns = Arguments(model, args, kwargs).columns
    missing = "".join(f"; the argument {k} has NaN" for k, x in columns.items() if np.isnan(x).any())
    raise ExportError(f"the model does not run with these arguments{place(first)}: {words_of(first)}{missing}") from first


def _check(name, s):
    """Refuses a site that this package can't export."""
    if s["type"] == "plate":
        size, rows = s["args"]
        if rows is not None and rows != size:
            raise ExportError(
                f"plate {name!r} uses {rows} of its {size} elements at a time: use drey.fit, sample it with HMCECS or kernel='hmcecs', "
                "or export the model without subsample_size"
            )
    if s["type"] == "sample" and s["is_observed"] and not is_factor(s["fn"]) and not s.get("unknown"):
        _check_support(name, s)
    if s["type"] != "sample" or s["is_observed"]:
        return
    if type(s["fn"]).__name__ == "Delta":
        raise ExportError(f"the latent site {name!r} has a Delta distribution: use numpyro.deterministic instead")
    if not s["fn"].support.is_discrete and "unconstrained_shape" not in s:  # outline has looked at these, while their bounds had values
        constraint.resolve(s["fn"].support)


def _check_support(name, s):
    """Refuses data that no parameters make possible: bounds that depend on latent sites are left to the log density."""
    support = s["fn"].support
    masked = type(s["fn"]).__name__ == "MaskedDistribution"  # what is masked may be anything
    if masked:
        return
    if np.asarray(s["value"]).dtype.kind not in "biuf":
        raise ExportError(f"the data of {name!r} are no numbers: give each name one, np.unique(names, return_inverse=True)[1]")
    missing = np.isnan(s["value"])
    if missing.any():
        raise ExportError(
            f"{missing.sum()} of the data of {name!r} are NaN: where they are missing, numpyro.sample(…, obs_mask=~np.isnan(data)) samples "
            "them, and numpyro.handlers.mask leaves them out"
        )
    if constraint.fixed(support) and not np.all(support(s["value"])):
        raise ExportError(f"the data of {name!r} are outside the support of their {distribution(s['fn'])} ({constraint.words(support)})")


class _Model:
    """A NumPyro model on its way into a file; drawn names the discrete sites that chains draw.

    latent are the sites that have a part of the position, whole the types of the discrete ones among them, and discrete values of those that are
    summed out.
    """

    def __init__(self, points, trace, arguments, float_dtype, drawn):
        self.points, model = points, points if points.origins else points.fn
        self.drawn = Draws(Comparable(model), trace, arguments)  # without the fixed key, which would be that of all draws
        self.model, self.trace, self.arguments = Unvalidated(Comparable(DefaultKey(model))), trace, arguments
        self.unavailable = {}
        self.plates = {}  # of which a fit reads minibatches
        hidden = {k: s for k, s in trace.items() if s["type"] == "sample" and not s["is_observed"]}
        self.latent = [k for k, s in hidden.items() if k in drawn or not s["fn"].support.is_discrete]
        self.whole = {k: jnp.result_type(trace[k]["value"]) for k in self.latent if k in drawn}
        self.discrete = {k: s["value"] for k, s in hidden.items() if k not in self.latent}
        if self.discrete and not self.latent:
            raise enumeration.Unsummable("there would be nothing left to sample")
        shapes = {}
        for k in self.latent:
            s = trace[k]
            shapes[k] = jnp.shape(s["value"]) if k in drawn else s.get("unconstrained_shape")
            if shapes[k] is None:
                shapes[k] = jax.eval_shape(lambda x, t=biject_to(s["fn"].support): t.inv(x), s["value"]).shape
        self.layout = layout.Layout(shapes, float_dtype)
        self._position_dtype = arguments.stored_dtype(float_dtype)

    def check_sums(self):
        """Raises Unsummable unless the log density with its sums over discrete sites is right, and of a size that can be computed."""
        if not self.discrete:
            return
        enumeration.marked(self.model)
        enumeration.check_plates(self.trace)
        for data in self._unknown():
            try:
                return self._check_sums(data)
            except enumeration.Unsummable:
                raise
            except Exception as e:  # whatever funsor raises, or a model that gets all values at once; other mistakes show again with the sites drawn
                if not data or not isinstance(e, (jax.errors.JAXTypeError, jax.errors.JAXIndexError)):
                    said = words_of(e).strip().splitlines()[0]
                    raise enumeration.Unsummable(f"NumPyro's enumeration fails{place(e)}: {said}") from e

    def _check_sums(self, data):
        position = np.linspace(0.3, 0.9, self.layout.dimension, dtype=self.layout.float)  # no site is 0, which would hide what it multiplies

        def supports(discrete, position, data):
            return self._values(position, data, discrete), self._inside(position, data, discrete)

        jaxpr = jax.make_jaxpr(supports)(self.discrete, position, data).jaxpr
        if any(any(needed_by(jaxpr, i)[1][: len(self.discrete)]) for i in range(len(jaxpr.outvars))):
            raise enumeration.Unsummable("the support of another site depends on them")
        densities = partial(jax.jit(self._site_log_density), position, data)
        enumeration.check_apart(self.trace, self.discrete, densities)
        enumeration.check_size(jax.make_jaxpr(self._log_density)(position, data).jaxpr, lambda: jax.make_jaxpr(densities)(self.discrete).jaxpr)

    def _unknown(self):
        """The arguments that may be unknown while the model is traced: all, those with a fraction, none."""
        columns = self.arguments.columns
        return columns, {k: x for k, x in columns.items() if x.dtype.kind == "f"}, {}

    def trace_programs(self, forward_mode, guide=None, conditional=None):
        """The programs, with as many arguments as data as the model lets be unknown while it is traced.

        A model may compute with its arguments in NumPy, most often with indices: those arguments are then known, and what
        the model makes of them is data.
        """
        first = None
        for given in self._unknown():
            try:
                written = self._programs(given, forward_mode, guide, conditional)
            except (jax.errors.JAXTypeError, jax.errors.JAXIndexError):
                if not given and first is None:
                    raise
                continue
            first = first or (*written, self.unavailable)
            if not self.untraced:
                return written
        programs, outputs, self.unavailable = first
        return programs, outputs

    def _programs(self, given, forward_mode, guide, conditional):
        programs = self.arguments.programs(given, self._everything, self.layout.spec())
        self.unavailable, self.untraced = {}, False
        for name in self.arguments.columns:
            programs.data.setdefault(name, self.arguments.stored(name))  # arrays that are known: programs that close over one use its column
        position = self.layout.spec()
        density = layout.with_gradient(self._log_density, self.layout, forward_mode)
        programs.add("log_density", density, [position])
        outputs = programs.add("constrain", partial(self._constrain, self._stored(programs.given_data())), [position])
        values = [spec(jnp.shape(self.trace[k]["value"]), outputs[k].dtype if k in self.whole else jnp.result_type(self.trace[k]["value"])) for k in self.latent]
        programs.add("unconstrain", self._unconstrain, values)
        if not self.discrete:  # a sum over values of one site is the density of several
            programs.add("site_log_density", self._site_log_density, [position])
        if self.whole:
            try:
                programs.add("start", partial(self._start, True), [position, *WHICH])
            except Exception:  # whatever a sampler raises
                programs.add("start", partial(self._start, False), [position, *WHICH])
        if subsampled.index_specs(self.plates):
            subsampled.add_density(programs, self, forward_mode)
        if guide:
            guide.add_to(programs, self)
        if conditional:
            conditional.add_to(programs, self, list(outputs))
        self._draws(programs, outputs)
        programs.drop_unused()
        return programs, outputs

    def _draws(self, programs, outputs):
        """The programs that draw, as far as the distributions can, and the one that checks the data."""
        position, drawn = self.layout.spec(), self.drawn
        deterministic = [k for k in outputs if k not in self.latent]
        for name, wanted, arguments, program in (
            ("predictive", deterministic + drawn.observed, [position, *WHICH], self._predictive),
            ("prior", [*outputs, *drawn.observed], WHICH, self._prior),
        ):
            wanted = [k for k in self.trace if k in wanted]
            try:
                programs.add(name, partial(program, wanted), arguments)
            except Exception as e:  # whatever a sampler raises: the density does without it
                said = str(e).strip().splitlines() or [type(e).__name__]
                self.unavailable[name] = f"the model can't be drawn from{place(e)}: {said[0]}"
                self.untraced |= isinstance(e, (jax.errors.JAXTypeError, jax.errors.JAXIndexError))
        sources = self._given, jnp.zeros(position.shape, position.dtype), programs.given_data()
        checked = drawn.checked(*sources)
        check = observations.with_unchecked(partial(self._data_check, checked), checked, drawn, *sources)
        if check:
            programs.add("data_check", check, [])

    def _log_density(self, position, data):
        args, kwargs = self.arguments.call(data)
        reals, counts = self._parts(position)
        model = self._conditioned(counts)
        if self.discrete:
            model = enumeration.enumerated(model, self.trace)
        total = -potential_energy(model, args, kwargs, reals, enum=bool(self.discrete))
        if self.points.origins:
            total -= self.points.log_jacobian(reals)
        for k, inside in self._inside(position, data).items():  # NumPyro's densities don't look, unless they validate
            total += whole.barrier(self.layout.split(position)[k], inside, self._position_dtype)
        return total

    def _everything(self, position, data):
        """The log density, in a program that also has the deterministic values that are constants."""
        with Staged():
            return self._log_density(position, data)

    def _parts(self, position):
        """The unconstrained values of the continuous sites, and the values of the discrete ones that chains draw.

        A point's part of the position counts from its first value.
        """
        parts = self.layout.split(position)
        parts |= {k: parts[k] + origin for k, origin in self.points.origins.items()}
        return {k: x for k, x in parts.items() if k not in self.whole}, {k: whole.value(parts[k], dtype, self._position_dtype) for k, dtype in self.whole.items()}

    def _joined(self, parts):
        """The position that has such values."""
        return self.layout.join(parts | {k: parts[k] - origin for k, origin in self.points.origins.items()})

    def _conditioned(self, counts):
        """The model given the values of the discrete sites that chains draw."""
        model = handlers.condition(self.model, data=counts) if counts else self.model
        return enumeration.marked(model) if self.discrete else model

    def _whole_sites(self, position, data, discrete=None):
        """The discrete sites that chains draw, as a trace has them."""
        if not self.whole:
            return {}
        args, kwargs = self.arguments.call(data)
        model = handlers.substitute(self.model, data={**(discrete or self.discrete), **self._values(position, data, discrete)})
        trace = handlers.trace(model).get_trace(*args, **kwargs)
        return {k: trace[k] for k in self.whole}

    def _inside(self, position, data, discrete=None):
        """Which elements of these are in their supports."""
        return {k: enumeration.support_of(s)(s["value"]) for k, s in self._whole_sites(position, data, discrete).items()}

    def _start(self, draws, position, seed, chain, attempt, data):
        """A position with other values of these: draws given the continuous sites, or without draws those that the model once had."""
        reals, _ = self._parts(position)
        first = self.trace
        if draws:
            with handlers.trace() as first:
                constrain_fn(handlers.seed(self.model, rng_seed=key_of(seed, chain, attempt)), *self.arguments.call(data), reals)
        counts = whole.raised({k: first[k]["value"] for k in self.whole}, attempt, lambda more: self._inside(self._joined(reals | more), data))
        return {"position": self._joined(reals | counts)}

    def _constrained(self, discrete, position, data, deterministic=False):
        """The values of the latent sites, and of deterministic ones, given those of the discrete sites."""
        args, kwargs = self.arguments.call(data)
        reals, counts = self._parts(position)
        model = handlers.substitute(self._conditioned(counts), data=discrete)
        values = constrain_fn(model, args, kwargs, reals, return_deterministic=deterministic) | counts
        return {k: jnp.asarray(values[k]) for k in self.trace if k in values and k not in discrete}

    def _stored(self, data):
        """The names of the latent sites and of the deterministic ones that no discrete site has a part in."""
        names = []

        def values(discrete, position, data):
            found = self._constrained(discrete, position, data, deterministic=True)
            names.extend(found)
            return list(found.values())

        jaxpr = jax.make_jaxpr(values)(self.discrete, self.layout.spec(), data).jaxpr
        return [k for i, k in enumerate(names) if not any(needed_by(jaxpr, i)[1][: len(self.discrete)])]

    def _constrain(self, stored, position, data):
        values = self._constrained(self.discrete, position, data, deterministic=True)
        return self._as_stored({k: values[k] for k in stored})

    def _as_stored(self, values):
        """Values of sites with those that chains draw in integers, whatever the model has them in."""
        return {k: x.astype(whole.stored(self.whole[k])) if k in self.whole else x for k, x in values.items()}

    def _values(self, position, data, discrete=None):
        """The values of the latent sites."""
        values = self._constrained(discrete or self.discrete, position, data)
        return {k: values[k] for k in self.latent}

    def _given(self, position, data):
        """Values of all sites that are not observed."""
        return {**self.discrete, **self._values(position, data)}

    def _site_log_density(self, position, data, discrete=None):
        args, kwargs = self.arguments.call(data)
        values = self._values(position, data, discrete) | (discrete or {})
        densities, _ = compute_log_probs(self.model, args, kwargs, values, sum_log_prob=False)
        return {k: jnp.asarray(v).astype(self.layout.float) for k, v in densities.items()}

    def _unconstrain(self, *arguments):
        *values, data = arguments
        return {"position": self._joined(self._unconstrained_parts(dict(zip(self.latent, values)), data))}

    def _unconstrained_parts(self, values, data):
        args, kwargs = self.arguments.call(data)
        reals = dict(values)
        counts = {k: reals.pop(k).astype(dtype) for k, dtype in self.whole.items()}
        model = handlers.substitute(self._conditioned(counts), data=self.discrete)
        return unconstrain_fn(model, args, kwargs, reals) | counts

    def _predictive(self, wanted, position, seed, chain, draw, data):
        return self.drawn.draw(key_of(seed, chain, draw), data, self._values(position, data), wanted)

    def _prior(self, wanted, seed, chain, draw, data):
        return self._as_stored(self.drawn.draw(key_of(seed, chain, draw), data, {}, wanted))

    def _data_check(self, checked, data):
        found = self.drawn.supports(data, self._given(jnp.zeros(self.layout.dimension, self.layout.float), data))
        out = {}
        for k in checked:
            out[k], out["value:" + k] = found[k]
        return out

    def sites(self, outputs, data):
        """Descriptions of the latent, deterministic and observed sites, in the order of the trace; data are the columns that may be replaced."""
        out, listed = [], {}

        def list_values(position, data):
            listed.update({k: whole.described(*enumeration.bounds(s)) for k, s in self._whole_sites(position, data).items()})

        jax.eval_shape(list_values, self.layout.spec(), data)
        for k, s in self.trace.items():
            if k in outputs:
                kind = "latent" if s["type"] == "sample" else "deterministic"
                described = layout.site(k, kind, outputs[k], _dims(k, s, outputs[k].shape))
            elif s["type"] == "sample" and s["is_observed"] and not is_factor(s["fn"]):
                value = np.asarray(s["value"])
                value = spec(value.shape, self.arguments.stored_dtype(jax.dtypes.canonicalize_dtype(value.dtype)))
                described = layout.site(k, "observed", value, _dims(k, s, value.shape))
            else:
                continue
            if s["type"] == "sample":
                described["distribution"] = distribution(s["fn"])
                described["constraint"] = constraint.words(s["fn"].support)
            if k in self.layout.shapes:
                described["offset"] = self.layout.offsets[k]
                described["unconstrained_shape"] = list(self.layout.shapes[k])
            if k in self.points.origins:
                described["point"] = True
            out.append(described | listed.get(k, {}))
        return out


def _dims(name, s, shape):
    """Names of a site's dimensions: the plates', and what ArviZ makes up for others."""
    dims = layout.default_dims(name, shape)
    frames = s["cond_indep_stack"]
    if s["type"] == "sample":
        batch = len(shape) - s["fn"].event_dim
    else:  # a deterministic value has its plates' dimensions first where that fits, then those of its event
        depth = max((-f.dim for f in frames), default=0)
        fits = depth <= len(shape) and all(shape[depth + f.dim] == f.size for f in frames)
        batch = depth if fits else len(shape)
    for f in frames:
        axis = batch + f.dim
        if axis >= 0 and shape[axis] == f.size:
            dims[axis] = f.name
    return dims
