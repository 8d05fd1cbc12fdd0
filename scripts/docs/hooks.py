"""MkDocs hooks that adapt the pages to the site, so that their sources need nothing that a git host would show."""

from __future__ import annotations

import logging
import os
import re
from pathlib import Path
from typing import Any

from mkdocs.structure.files import File

log = logging.getLogger("mkdocs.hooks")

ROOT = Path(__file__).resolve().parents[2]

# Pages whose sources are outside docs/, where a git host looks for them, and their paths on the site.
OUTSIDE_PAGES = {ROOT / "CHANGELOG.md": "changelog.md"}

# Weights of pages in the search results, by the start of their path; the first match counts, and the default is 1.
# A guide should come before the reference entry or the design record that uses the same words.
SEARCH_BOOSTS = {
    "adr/": 0.01,
    "internals/": 0.1,
    "design.md": 0.1,
    "reference/go/": 0.1,
    "reference/": 0.3,
    "benchmarks.md": 0.3,
    "changelog.md": 0.1,
    "index.md": 0.3,
}

# Code is matched too, and first, so that what looks like a link within it is left alone.
CODE = r"(?s:```.*?```)|`[^`\n]*`"
LINK = r"(?<![!\\])\[(?P<text>[^\[\]]*)\]\((?P<path>[^)\s#:]+)(?P<anchor>#[^)\s]*)?\)"
CODE_OR_LINK = re.compile(f"{CODE}|{LINK}")
TABLE_CELL = re.compile(r"<t[dh][ >].*")


def on_files(files: Any, config: Any, **_: Any) -> None:
    """Adds the pages from outside docs/."""
    for source, uri in OUTSIDE_PAGES.items():
        files.append(File.generated(config, uri, abs_src_path=str(source)))


def on_page_markdown(markdown: str, page: Any, config: Any, **_: Any) -> str:
    """Sets the page's search weight, and points its links to the site or, for source files, to the repository."""
    for prefix, boost in SEARCH_BOOSTS.items():
        if page.file.src_uri.startswith(prefix):
            page.meta["search"] = {"boost": boost}
            break

    docs = Path(config["docs_dir"]).resolve()

    def relink(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        target = (Path(page.file.abs_src_path).parent / match["path"]).resolve()
        if target in OUTSIDE_PAGES:
            target = docs / OUTSIDE_PAGES[target]
        if target.is_relative_to(docs) and not target.is_dir():
            url = Path(os.path.relpath(target, (docs / page.file.src_uri).parent)).as_posix()  # MkDocs checks it
        elif target.exists() and target.is_relative_to(ROOT):
            view = "tree" if target.is_dir() else "blob"
            url = f"{config['repo_url']}/{view}/main/{target.relative_to(ROOT).as_posix()}"
        else:
            log.warning("%s links to %s, which is not in the repository", page.file.src_uri, match["path"])
            return match[0]
        return f"[{match['text']}]({url}{match['anchor'] or ''})"

    # MkDocs takes a page's title only from its first element, which in a generated page is a comment.
    return CODE_OR_LINK.sub(relink, re.sub(r"\A<!--.*-->\s*", "", markdown))


def on_page_content(html: str, **_: Any) -> str:
    """Unescapes the bars in a table's code spans, as in `(1 | g)`. A git host does, but Python-Markdown doesn't."""
    return TABLE_CELL.sub(lambda cell: cell[0].replace("\\|", "|"), html)
