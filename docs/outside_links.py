"""An mdBook preprocessor for links to files outside this folder, which the book does not contain.

They become links to the repository if GitHub's variables give its address, and otherwise text with the path.
"""

import json
import os
import posixpath
import re
import sys
from functools import partial
from typing import Any

# Code is matched too, so that brackets inside it are not taken for a link.
CODE_OR_LINK = re.compile(
    r"(?P<ticks>`+).*?(?P=ticks)"
    r"|\[(?P<text>(?:`[^`]*`|[^\[\]`])+)\]\((?P<target>[^\s:#)]+)(?P<anchor>#[^\s)]*|)\)",
    re.DOTALL,
)


def rewrite_link(folder: str, match: re.Match[str]) -> str:
    text, target, anchor = match.group("text", "target", "anchor")
    if target is None:
        return match[0]

    path = posixpath.normpath(posixpath.join("docs", folder, target))
    if path == "docs/README.md":
        # mdBook renames this page, but not the links to it.
        return f"[{text}]({target.replace('README.md', 'index.md')}{anchor})"
    if path.startswith("docs/"):
        return match[0]

    server = os.getenv("GITHUB_SERVER_URL")
    repository = os.getenv("GITHUB_REPOSITORY")
    if server and repository:
        commit = os.getenv("GITHUB_SHA") or "HEAD"
        return f"[{text}]({server}/{repository}/blob/{commit}/{path}{anchor})"
    return text if text.strip("`") == path else f"{text} (`{path}`)"


def rewrite_chapters(items: list[Any]) -> None:
    for item in items:
        if isinstance(item, dict) and (chapter := item.get("Chapter")):
            folder = posixpath.dirname(chapter["source_path"] or "")
            chapter["content"] = CODE_OR_LINK.sub(partial(rewrite_link, folder), chapter["content"])
            rewrite_chapters(chapter["sub_items"])


# mdBook first runs this with `supports RENDERER`, where exit code 0 means yes.
if __name__ == "__main__" and len(sys.argv) == 1:
    _context, book = json.load(sys.stdin.buffer)
    rewrite_chapters(book["items"])
    json.dump(book, sys.stdout)
