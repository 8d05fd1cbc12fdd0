"""The version of drey, which `make set-version` writes. It is a copy, so that drey_export need not import drey."""

__version__ = "0.2.0.dev0"
