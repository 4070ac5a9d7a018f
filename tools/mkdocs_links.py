# SPDX-License-Identifier: Apache-2.0
"""A hook for MkDocs that makes the links which leave docs/ work on the web site.

The pages use relative links, so that they can be read on GitHub, and some of these lead to files such as the README or a
header. MkDocs only publishes docs/. This hook therefore copies each such file into the site, below repository/, and points
the link at the copy.
"""

import pathlib
import posixpath
import re

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page

ROOT = pathlib.Path(__file__).resolve().parent.parent
COPIES = "repository/"
RELATIVE_LINK = re.compile(r"(?<=\]\()(?![a-z]+:)[^)\s#]+")


def target_of(link: str, page: File) -> str:
    """Returns the path in the repository of the file that a link leads to. A folder stands for its README."""
    source = page.src_uri.removeprefix(COPIES) if page.src_uri.startswith(COPIES) else f"docs/{page.src_uri}"
    target = posixpath.normpath(posixpath.join(posixpath.dirname(source), link))
    return f"{target}/README.md" if (ROOT / target).is_dir() else target


def path_in_site(target: str) -> str:
    if target.startswith("docs/"):
        return target.removeprefix("docs/")
    # The suffix makes browsers show a source file instead of downloading it.
    return COPIES + target + ("" if target.endswith(".md") else ".txt")


def on_files(files: Files, config: MkDocsConfig) -> Files:
    unread = list(files.documentation_pages())
    while unread:
        page = unread.pop()
        for link in RELATIVE_LINK.findall(page.content_string):
            target = target_of(link, page)
            if path_in_site(target) in files.src_uris or not (ROOT / target).is_file():
                continue  # MkDocs itself reports a link to a file that does not exist.
            copy = File.generated(config, path_in_site(target), abs_src_path=str(ROOT / target), inclusion=InclusionLevel.NOT_IN_NAV)
            files.append(copy)
            if copy.is_documentation_page():
                unread.append(copy)
    return files


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    folder = posixpath.dirname(page.file.src_uri) or "."
    return RELATIVE_LINK.sub(lambda link: posixpath.relpath(path_in_site(target_of(link[0], page.file)), folder), markdown)
