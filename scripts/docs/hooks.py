"""MkDocs hooks that adapt the pages to the site, so that their sources need nothing that a git host would show."""

from __future__ import annotations

import logging
import re
from pathlib import Path
from typing import Any

log = logging.getLogger("mkdocs.hooks")

# Weights of pages in the search results, by the start of their path; the first match counts, and the default is 1.
# A guide should come before the reference entry or the design record that uses the same words.
SEARCH_BOOSTS = {
    "adr/": 0.01,
    "internals/": 0.1,
    "design.md": 0.1,
    "reference/go/": 0.1,
    "reference/": 0.3,
    "benchmarks.md": 0.3,
    "index.md": 0.3,
}

# Code is matched too, and first, so that what looks like a link within it is left alone.
CODE = r"(?s:```.*?```)|`[^`\n]*`"
LINK = r"(?<![!\\])\[(?P<text>[^\[\]]*)\]\((?P<path>[^)\s#:]+)(#[^)\s]*)?\)"
CODE_OR_LINK = re.compile(f"{CODE}|{LINK}")


def on_page_markdown(markdown: str, page: Any, config: Any, **_: Any) -> str:
    """Sets the page's search weight, and turns links to what the site lacks, such as source files, into plain text."""
    for prefix, boost in SEARCH_BOOSTS.items():
        if page.file.src_uri.startswith(prefix):
            page.meta["search"] = {"boost": boost}
            break

    docs = Path(config["docs_dir"]).resolve()

    def unlink(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        target = ((docs / page.file.src_uri).parent / match["path"]).resolve()
        if target.is_relative_to(docs) and not target.is_dir():
            return match[0]  # MkDocs checks it
        if not target.exists():
            log.warning("%s links to %s, which does not exist", page.file.src_uri, match["path"])
        return match["text"]

    # MkDocs takes a page's title only from its first element, which in a generated page is a comment.
    return CODE_OR_LINK.sub(unlink, re.sub(r"\A<!--.*-->\s*", "", markdown))
