# The manual as a site: make docs builds it, and sh scripts/docs/mkdocs.sh serve previews it.
site_name: drey
site_description: A distributed MCMC sampler for Stan programs, formulas, PyMC, NumPyro and Go
repo_url: https://github.com/drey-sampler/drey
repo_name: drey-sampler/drey
site_dir: bin/site
strict: true

theme:
  name: material
  custom_dir: scripts/docs/theme
  font: false # the site loads nothing from other hosts
  features: [content.code.copy, navigation.footer, navigation.tabs, navigation.top, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: brown, accent: deep orange}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: brown, accent: deep orange}
extra_css: [site.css]

plugins:
  # No stemmer: queries match by prefix, so "distributed" would miss its own stem.
  - search:
      separator: '[\s\-,:;!?=\[\]()"`/]+|\.(?!\d)|&[lg]t;' # punctuation is not part of a word
hooks: [scripts/docs/hooks.py]

markdown_extensions:
  - tables
  - pymdownx.escapeall # as on a git host, a backslash escapes any punctuation
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the anchors of a git host

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

not_in_nav: /adr/
exclude_docs: "*.go"

nav:
  - Home: index.md
  - Start:
      - start/install.md
      - start/platforms.md
      - start/first-model.md
      - start/first-cluster-run.md
      - start/from-stan-and-brms.md
      - start/from-pymc-and-numpyro.md
      - start/excel.md
  - Models:
      - models/formulas.md
      - models/multilevel.md
      - models/survival.md
      - models/go.md
      - models/stan.md
      - models/r.md
      - models/r-density.md
      - models/python.md
      - models/python-libraries.md
      - models/numpyro.md
      - models/black-box.md
      - models/numpyro-export.md
      - models/data-files.md
      - models/data-frames.md
      - models/missing-data.md
      - models/time-series.md
      - models/spatial.md
      - models/discrete-variables.md
      - models/gaussian-processes.md
      - models/neural-networks.md
  - Workflow:
      - workflow/predictive-checks.md
      - workflow/diagnostics.md
      - workflow/predictions.md
      - workflow/marginal-effects.md
      - workflow/contrasts.md
      - workflow/hypotheses.md
      - workflow/cross-validation.md
      - workflow/calibration.md
      - workflow/prior-sensitivity.md
      - workflow/reports.md
      - workflow/exports.md
      - workflow/refitting.md
  - Inference:
      - inference/samplers.md
      - inference/structured-models.md
      - inference/warmup.md
      - inference/convergence.md
      - inference/tempering-and-smc.md
      - inference/gibbs.md
      - inference/variational-inference.md
      - inference/large-data.md
      - inference/many-parameters.md
      - inference/gpus-and-tpus.md
      - inference/subsampling-on-gpus.md
  - Clusters:
      - clusters/concepts.md
      - clusters/kubernetes.md
      - clusters/slurm.md
      - clusters/ssh.md
      - clusters/object-storage.md
      - clusters/bucket-to-predictions.md
      - clusters/dashboard.md
      - clusters/security.md
      - clusters/operations.md
      - clusters/isolation.md
      - clusters/pipelines.md
  - Gallery:
      - gallery/examples.md
      - gallery/numpyro-examples.md
  - Reference:
      - reference/command-line.md
      - reference/cli.md
      - reference/json-output.md
      - reference/python.md
      - Go API:
          - reference/go.md
          - reference/go/model.md
          - reference/go/dist.md
          - reference/go/tensor.md
          - reference/go/linalg.md
          - reference/go/special.md
          - reference/go/solve.md
          - reference/go/dataset.md
          - reference/go/regress.md
          - reference/go/gp.md
          - reference/go/gmrf.md
          - reference/go/ode.md
          - reference/go/network.md
          - reference/go/rng.md
          - reference/go/records.md
      - reference/distributions.md
      - reference/formula-families.md
      - reference/stan-support.md
      - reference/solvers.md
      - reference/numpyro-equivalents.md
      - File formats:
          - reference/data-formats.md
          - reference/run-directory.md
          - reference/drey-file.md
          - reference/request-format.md
          - reference/stablehlo.md
      - reference/glossary.md
  - Benchmarks: benchmarks.md
  - Known problems: known-problems.md
  - Changelog: changelog.md # CHANGELOG.md, which scripts/docs/hooks.py adds
  - Internals:
      - design.md
      - Decisions: adr/README.md
      - internals/code-tour.md
      - internals/default-sampler.md
      - internals/many-chains.md
      - internals/engine.md
      - internals/wasm.md
      - internals/xla.md
      - internals/structure.md
      - internals/wire.md
      - internals/failures.md
      - internals/platform-tests.md
      - internals/adding-a-distribution.md
      - internals/adding-a-kernel.md
      - internals/numpyro-names.md
      - internals/dependencies.md
      - internals/releases.md
