"""The version of drey, which `make set-version` writes."""

__version__ = "0.2.0.dev0"
