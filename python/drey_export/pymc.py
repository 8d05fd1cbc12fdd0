"""pymc_model: a PyMC model with its data as a program file."""

import os
import re
from dataclasses import replace
from functools import partial
from itertools import takewhile

import jax
import jax.numpy as jnp
import numpy as np

from drey_export import betainc, checks, constants, conversions, file, index_guards, indices, layout, observations, sampled_indices, samplers, special, whole
from drey_export import data_inputs, host, pymc_fingerprint, reuse, solver_tolerances
from drey_export import initvals as starts
from drey_export.errors import ExportError, located, tracing
from drey_export.lowering import spec
from drey_export.observed_inputs import ObservedInputs
from drey_export.predict import WHICH, key_of
from drey_export.pymc_density import Density

# What drey calls the supports that PyMC's transforms map to, by the transforms' names.
_WORDS = {
    "log": "positive",
    "log_exp_m1": "positive",
    "logodds": "in [0, 1]",
    "simplex": "a simplex",
    "ordered": "an increasing vector",
    "circular": "in [-π, π]",
    "cholesky-cov-packed": "a packed Cholesky factor",
}

_EXPORTER = os.path.dirname(__file__) + os.sep

_NOT_SUMMED = "in PyMC the model has to do that, with pymc.Mixture for labels or pymc_extras.marginalize"


@host.on_cpu()
def pymc_model(
    model, path="model.drey", *, name=None, precision="f64", shifts=None, without=(), drawn=(), initvals=(), transformed=False, predictive=True,
    calibration=False,
):
    """Writes a pymc.Model as the program file `path`.

    The log density is the one that PyMC samples, and its gradient is finite wherever PyMC's is. Sites, dims, coords and deterministic
    values are the model's. precision is 'f64', which needs jax_enable_x64, or 'f32', which needs pytensor's floatX to be float32. shifts
    has variables of the model, by names of latent sites, that are added to the values of these where they are stored; without names
    deterministic sites that are not stored. Chains draw all discrete latent sites, and a run says so of those that drawn doesn't name.

    initvals is a list of pymc.sample's dicts of initial values, one for all chains or one for each; with [{}] chains start at PyMC's
    initial point. transformed also stores the unconstrained values, such as sigma_log__. predictive=False makes a file that can
    only be sampled, which takes less time. calibration=True makes the observations inputs of the programs, as drey calibrate needs.
    Raises ExportError for what can't be exported. Returns PyMC's graph of the log density, with which drey checks the file.
    """
    name = name or getattr(model, "name", "") or "model"
    file.check_name(name)
    file.check_precision(precision)
    options = dict(name=name, precision=precision, shifts=shifts or {}, without=list(without), drawn=drawn, transformed=transformed)
    options |= dict(initvals=starts.resolved(model, initvals), predictive=predictive, calibration=calibration)
    density = Density(model)
    cache = pymc_fingerprint.lookup(density, None if calibration else options)
    if earlier := cache.find():
        pymc_fingerprint.relabelled(earlier, model).write(path)
        return density
    finished = data_inputs.exported(partial(_exported, density, **options), [] if calibration else data_inputs.replaceable(model))
    finished.write(path)
    cache.keep(finished)
    return density


def _exported(density, data, *, name, precision, shifts, without, drawn, initvals, transformed, predictive, calibration):
    """The contents of the program file; data are the model's data that its programs take as inputs."""
    model = density.model
    export = _Model(model, file.check_precision(precision), shifts, without, transformed, calibration)
    programs = data_inputs.DataInputs(model, data, export.replaceable.columns)
    asked = whole.asked(drawn, export.whole)
    unasked = [k for k in export.whole if k not in asked]
    with tracing(), checks.enforced(model.check_bounds), betainc.differentiable(), programs.in_use():
        outputs = export.trace_programs(programs, density, initvals, predictive)
    for bad in indices.of_programs(programs):  # PyMC raises for updates, too
        raise replace(bad, line=line_of_index(model, bad.index) or bad.line).error()
    index_guards.install(programs, updates=True)
    optional = ("unconstrain", "site_log_density", "predictive", "prior", "start")
    lowered, refused = programs.lower(optional=optional, elsewhere=export.place_of)
    export.unavailable.update({k: why for k, why in refused.items() if k in ("predictive", "prior")})
    sites, dims = export.sites(outputs), {k: export.dims(k, x.shape) for k, x in observations.columns_of_pymc(model).items()}
    notes = [whole.note(unasked, _NOT_SUMMED)] if unasked else []
    notes += sampled_indices.notes(programs, sites, updates=True)
    manifest = {
        "model": name,
        "language": "pymc",
        "float": precision,
        "dimension": export.layout.dimension,
        **export.coords([*(s["dims"] for s in sites), *dims.values()]),
        "sites": sites,
        "unavailable": export.unavailable,
        **({"notes": notes} if notes else {}),
    }
    fixed = data_inputs.of_initial_point(model, initvals) if "start" in programs else ()
    return reuse.Export(manifest, lowered, programs, dims, list(constants.of_pymc(model)), fixed)


class _Model:
    """A PyMC model on its way into a file."""

    def __init__(self, model, float_dtype, shifts, without, transformed, calibration):
        self.model, self.unavailable, self.shifts = model, {}, shifts
        self.observed = list(dict.fromkeys(model.observed_RVs))  # PyMC 5 lists them anew when it predicts
        self.replaceable = ObservedInputs(model, self.observed if calibration else [])
        self.deterministics = [v for v in model.deterministics if v.name not in without]
        self.unconstrained = [v for v in model.value_vars if v.name not in model.named_vars] if transformed else []
        self.whole = {v.name: v for v in model.free_RVs if v.dtype.startswith(("int", "uint", "bool"))}  # chains draw these
        for v in self.whole.values():
            if "Multinomial" in type(v.owner.op).__name__:
                raise ExportError(
                    f"{v.name}{_place(v)}: the elements of a {_distribution(v)} can't be drawn one at a time: write it as Binomial or Categorical sites"
                )
        for v in model.free_RVs:
            if any(base.__name__ == "BARTRV" for base in type(v.owner.op).__mro__):
                raise ExportError(f"{v.name}{_place(v)}: BART has no density, and needs its own step method: sample it with pymc.sample")
        for v in self.observed:
            if any(base.__name__ == "SimulatorRV" for base in type(v.owner.op).__mro__):
                raise ExportError(f"{v.name}{_place(v)}: a Simulator has no density: sample it with pymc.sample_smc")
        self.values = {rv.name: model.rvs_to_values[rv] for rv in model.free_RVs}
        self.layout = layout.Layout(self._shapes(), float_dtype)

    def _shapes(self):
        """The unconstrained shapes of the latent sites: PyMC's starting point has them all, but takes longer than all else to compile."""
        model, shapes = self.model, {}
        for name, value in self.values.items():
            shapes[name] = value.type.shape
            dims = model.named_vars_to_dims.get(name)
            if None in shapes[name] and dims and model.rvs_to_transforms[model[name]] is None:
                shapes[name] = tuple(_length(model.dim_lengths[d]) for d in dims)
        if any(None in shape for shape in shapes.values()):
            start = model.initial_point()
            shapes = {k: np.shape(start[v.name]) for k, v in self.values.items()}
        return shapes

    def trace_programs(self, programs, logp, initvals, predictive):
        """Adds the programs, and returns the results of the one that constrains."""
        model, inputs, position = self.model, list(self.values.values()), self.layout.spec()
        scored = [*model.free_RVs, *self.observed, *model.potentials]
        logp = Density(model) if self.replaceable.inputs else logp  # one that depends on these
        with self.replaceable.in_model():
            density = _jaxified([*inputs, *self.replaceable.inputs], [checks.total_log_density(model, logp.copies(scored))], inputs)
        programs.add("log_density", layout.with_gradient(partial(self._log_density, density), self.layout, False), [position])
        stored = [*model.free_RVs, *self.deterministics]
        constrain = _jaxified(inputs, [*model.replace_rvs_by_values(self._stored(stored)), *self.unconstrained])
        outputs = programs.add("constrain", self._named([*stored, *self.unconstrained], constrain), [position])
        densities = None
        if predictive or self.whole:
            with self.replaceable.in_model():
                terms = _jaxified([*inputs, *self.replaceable.inputs], model.logp(vars=scored, jacobian=False, sum=False))
            densities = self._named(scored, terms, self.layout.float, self.replaceable.arguments)
            programs.add("site_log_density", densities, [position])
        if predictive or solver_tolerances.has_marker(programs.applied("log_density")[0].jaxpr):  # their check needs the draws' positions
            self._add_unconstrain(programs, outputs)
        if self.whole or initvals or starts.variables(model):
            self._add_start(programs, densities, initvals)
        if predictive:
            self._add_draws(programs)
        seen = programs.observed(model, _jaxified)
        programs.add("data_check", observations.of_pymc(model, lambda data: {k: f()[0] for k, f in seen.items()} | self.replaceable.by_site(data)), [])
        programs.drop_unused()
        programs.data |= observations.columns_of_pymc(model)
        return outputs

    def _add_draws(self, programs):
        """The programs that draw from the posterior predictive distribution and from the prior."""
        model, position = self.model, self.layout.spec()
        stored = [*model.free_RVs, *self.deterministics]
        for which, drawn, arguments in (
            ("predictive", [*self.deterministics, *self.observed], [position, *WHICH]),
            ("prior", [*stored, *self.observed], WHICH),
        ):
            try:
                with samplers.in_use():
                    programs.add(which, self._drawing(drawn, model.free_RVs if which == "predictive" else []), arguments)
            except Exception as e:  # whatever has no sampler in JAX: the density does without it
                said = str(e).strip().splitlines() or [type(e).__name__]
                instead = "sample_posterior_predictive(result)" if which == "predictive" else "sample_prior_predictive()"
                self.unavailable[which] = f"PyMC's JAX can't draw from the model: {said[0].rstrip('.')}. In Python, pymc.{instead} can"

    def place_of(self, operations):
        """FILE:LINE of the model's first operation with one of these names, or ''."""
        from pytensor.graph.traversal import ancestors

        made = [v for v in ancestors(self.model.basic_RVs + self.model.potentials) if v.owner]
        named = [v for v in made if type(getattr(v.owner.op, "core_op", v.owner.op)).__name__.lower() in operations]
        return _place(named[0])[2:-1] if named else ""

    def _parts(self, position):
        """The values of a position as PyMC's functions take them."""
        parts = self.layout.split(position)
        return [whole.value(parts[k], jax.dtypes.canonicalize_dtype(v.dtype)) if k in self.whole else parts[k] for k, v in self.values.items()]

    def _log_density(self, density, position, data):
        parts = self.layout.split(position)
        return sum((whole.barrier(parts[k]) for k in self.whole), jnp.asarray(density(*self._parts(position), *self.replaceable.arguments(data))[0]))

    def _add_start(self, programs, densities, initvals):
        """The program that moves a position to PyMC's initial point, if the model has an initval, and gives the other discrete sites
        values: draws given the rest, or else PyMC's own starts.
        """
        given = starts.variables(self.model, initvals)
        points = starts.initial_points(self.model, _place, initvals) if given or initvals else {}
        drawn = {k: rv for k, rv in self.whole.items() if rv not in given}

        def program(first, position, *which):
            parts = self.layout.split(position)
            parts |= starts.jittered(points, parts, self.whole, which[:3], len(initvals) > 1)

            def inside(more):
                found = densities(self.layout.join(parts | more), which[-1])
                return {k: jnp.isfinite(found[k]).reshape(found[k].shape + (1,) * (x.ndim - found[k].ndim)) for k, x in more.items()}

            counts = whole.raised(first(self.layout.join(parts), *which), which[2], inside) if drawn else {}
            return {"position": self.layout.join(parts | counts)}

        arguments = [self.layout.spec(), *WHICH]
        try:
            with samplers.in_use():
                rest = [rv for rv in self.model.free_RVs if rv.name not in drawn]
                programs.add("start", partial(program, self._drawing(list(drawn.values()), rest) if drawn else None), arguments)
        except Exception:  # whatever has no sampler in JAX
            start = self.model.initial_point(random_seed=0)
            programs.add("start", partial(program, lambda *_: {k: start[self.values[k].name] for k in drawn}), arguments)

    def _stored(self, variables):
        """The variables whose values are stored under the names of some."""
        return [v + self.shifts[v.name] if v.name in self.shifts else v for v in variables]

    def _named(self, variables, function, dtype=None, more=lambda data: ()):
        """The program position → results of a function, named as the variables; PyTensor has 32 bits where no number needs more."""

        def program(position, data):
            values = function(*self._parts(position), *more(data))
            return {v.name: jnp.asarray(x).astype(dtype or self._dtype(v)) for v, x in zip(variables, values)}

        return program

    def _add_unconstrain(self, programs, outputs):
        """The program from the values of latent sites to their position; bounds may depend on other sites."""
        from pytensor.graph.replace import clone_replace

        model = self.model
        inputs = {rv: rv.type(name=rv.name) for rv in model.free_RVs}
        shifted = [rv for rv in inputs if rv.name in self.shifts]
        constrained = inputs | dict(zip(shifted, clone_replace([inputs[rv] - self.shifts[rv.name] for rv in shifted], replace=inputs)))
        backward = []
        for rv in model.free_RVs:
            transform = model.rvs_to_transforms[rv]
            backward.append(constrained[rv] if transform is None else transform.forward(constrained[rv], *rv.owner.inputs))
        function = _jaxified(list(inputs.values()), clone_replace(backward, replace=constrained))

        def program(*arguments):
            values = function(*arguments[:-1])
            return {"position": self.layout.join(dict(zip(self.values, values)))}

        programs.add("unconstrain", program, [spec(outputs[k].shape, outputs[k].dtype) for k in self.values])

    def _drawing(self, drawn, given):
        """A program that draws sites, given the values that a position has of some latent ones, or without a position from the prior."""
        from pytensor.graph.basic import Constant
        from pytensor.graph.replace import clone_replace
        from pytensor.graph.traversal import graph_inputs
        from pytensor.tensor.random.type import RandomType

        model = self.model
        latent = {rv: rv.type(name=rv.name) for rv in given}
        graph = clone_replace(self._stored(drawn), replace=latent)
        sources = [v for v in graph_inputs(graph) if isinstance(v.type, RandomType) and not isinstance(v, Constant)]
        renamed = {v: v.type() for v in sources}
        function = _jaxified([*latent.values(), *renamed.values()], clone_replace(graph, replace=renamed))
        known = _jaxified(list(self.values.values()), model.replace_rvs_by_values(given)) if given else None

        def program(*arguments):
            *position, seed, chain, draw, _ = arguments
            key = key_of(seed, chain, draw)
            states = [{"bit_generator": np.array(1), "jax_state": jax.random.key_data(jax.random.fold_in(key, i))} for i in range(len(sources))]
            values = known(*self._parts(position[0])) if given else []
            return {v.name: jnp.asarray(x).astype(self._dtype(v)) for v, x in zip(drawn, function(*values, *states))}

        return program

    def _dtype(self, variable):
        """The type that a site has in a run: that of its data where it is observed, whatever JAX's sampler makes."""
        if variable.name in self.whole:
            return whole.stored(jax.dtypes.canonicalize_dtype(variable.dtype))
        if variable.name in self.values:
            return self.layout.float
        observed = variable in self.observed
        return jax.dtypes.canonicalize_dtype(self.model.rvs_to_values[variable].dtype if observed else variable.dtype)

    def sites(self, outputs):
        """Descriptions of the latent, deterministic and observed sites."""
        out = []
        for name, value in outputs.items():
            if name not in self.values:
                out.append(layout.site(name, "deterministic", value, self.dims(name, value.shape)))
                continue
            rv = self.model[name]
            out.append(
                layout.site(
                    name,
                    "latent",
                    value,
                    self.dims(name, value.shape),
                    distribution=_distribution(rv),
                    constraint="an integer" if name in self.whole else _constraint(self.model.rvs_to_transforms[rv]),
                    offset=self.layout.offsets[name],
                    unconstrained_shape=list(self.layout.shapes[name]),
                    **(whole.described(*_bounds(rv)) if name in self.whole else {}),
                )
            )
        for rv in self.observed:
            value = observations.of_variable(self.model, rv)
            value = value.astype(jax.dtypes.canonicalize_dtype(value.dtype))
            out.append(layout.site(rv.name, "observed", value, self.dims(rv.name, value.shape), distribution=_distribution(rv)))
        return out

    def dims(self, name, shape):
        """The model's names of the dimensions of a site or of data, and what ArviZ makes up for others."""
        given = self.model.named_vars_to_dims.get(name) or []
        made = layout.default_dims(name, shape)
        return [str(g) if g else m for g, m in zip([*given, *[None] * (len(shape) - len(given))], made)]

    def coords(self, dims):
        """The labels of dimensions, of which dims are lists."""
        used = {dim for names in dims for dim in names}
        return layout.coordinates({str(dim): labels for dim, labels in self.model.coords.items() if dim in used and labels is not None})


def line_of_index(model, index):
    """FILE:LINE of the model's first indexing with this value among indices that are not random, or ''."""
    from pytensor.graph.traversal import ancestors

    for v in ancestors([*model.basic_RVs, *model.potentials, *model.deterministics]):
        name = type(v.owner.op).__name__ if v.owner else ""
        if "Subtensor" in name and _place(v):
            known = [_fixed(x) for x in v.owner.inputs[2 if "Inc" in name else 1 :] if hasattr(x, "dtype")]
            if any(x is not None and np.any(x == index) for x in known):
                return _place(v)[2:-1]
    return ""


def _bounds(rv):
    """The least and the largest values of a discrete variable; None for what it hasn't, what is not known, and what other variables decide."""
    inputs = rv.owner.inputs
    match type(rv.owner.op).__name__.removesuffix("RV"):
        case "Bernoulli":
            return 0, 1
        case "Categorical":
            values = inputs[-1].type.shape[-1] or _fixed(inputs[-1].shape[-1])
            return 0, None if values is None else values - 1
        case "DiscreteUniform":
            return _fixed(inputs[-2]), _fixed(inputs[-1])
        case "Binomial":
            return 0, _fixed(inputs[-2])
        case "BetaBinomial":
            return 0, _fixed(inputs[-3])
    return None, None


def _fixed(variable):
    """The value of a variable of PyTensor, None if random ones have a part in it."""
    from pymc.pytensorf import constant_fold

    (value,) = constant_fold([variable], raise_not_constant=False)
    if not hasattr(value, "owner"):
        return value
    return None if _drawn([value]) else value.eval(mode="FAST_COMPILE")


def _drawn(outputs):
    """The random variables that some are made of."""
    from pytensor.graph.traversal import ancestors
    from pytensor.tensor.random.type import RandomType

    return [v for v in ancestors(outputs) if v.owner and any(isinstance(x.type, RandomType) for x in v.owner.inputs)]


def _length(variable):
    """The length of a dimension, None where it takes a compiled function to tell."""
    known = getattr(variable, "data", None)
    if known is None and hasattr(variable, "get_value"):
        known = variable.get_value()
    return None if known is None else int(known)


@data_inputs.with_inputs
def _jaxified(inputs, outputs, sampled=()):
    """The function inputs → outputs in JAX; sampled has the inputs that it will be differentiated in."""
    from pytensor.graph.traversal import ancestors

    from drey_export import pymc_graph

    special.register()
    made = [v for v in ancestors(outputs) if v.owner]
    drawn = _drawn(outputs)
    try:
        with conversions.in_use(inputs, outputs):
            return pymc_graph.jaxified(inputs, outputs, _place, sampled)
    except NotImplementedError as e:
        said = str(e).strip().splitlines()[0]
        place = next((_place(v) for v in made if str(v.owner.op) in said), "")
        said = re.sub(r"\{.{80,}\}", "", said)  # an operation's parameters, such as the times of an ODE
        todo = "Write it with PyTensor's functions, or tell PyTensor what it is in JAX (pytensor.link.jax.dispatch.jax_funcify)"
        if "tfp-nightly" in said:  # some functions, such as quantiles of gamma distributions, are of TensorFlow Probability
            todo = "pip install tfp-nightly"
        raise ExportError(f"PyMC can't write the model in JAX{place}: {said.rstrip('.')}. {todo}") from e
    except ValueError as e:
        if not drawn:
            raise
        raise ExportError(
            f"the model's density draws random numbers{_place(drawn[0])}, as with a Minibatch: give it all the data"
        ) from e


def _place(variable):
    """' (FILE:LINE)' of what made a variable, as PyTensor has noted it, or ''."""
    stacks = getattr(variable.tag, "trace", None) or []
    stacks = [takewhile(lambda frame: not frame[0].startswith(_EXPORTER), reversed(stack)) for stack in stacks]  # further out is who exports
    found = located([(file, line) for stack in stacks for file, line, *_ in stack])
    return f" ({found})" if found else ""


def _distribution(rv):
    name = getattr(rv.owner.op, "_print_name", None)
    return name[0] if name else type(rv.owner.op).__name__.removesuffix("RV")


def _constraint(transform):
    return "real" if transform is None else _WORDS.get(transform.name, transform.name)
