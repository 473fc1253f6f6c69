"""Adapts the Markdown files, which are also read on GitHub and in the packages, to MkDocs."""

import re
from pathlib import Path

from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
DOCS = ROOT / "docs"
OVERVIEW = "overview.md"

# Each of these pages introduces the pages of a directory.
DIRECTORIES = {"reference/cli.md": "reference/cli", "adr/README.md": "adr"}


def on_config(config):
    """Builds the navigation from the headings and lists of the index. A link to a section cannot be an entry."""
    config.nav = section = [{"Home": "README.md"}]
    for line in (DOCS / "README.md").read_text(encoding="utf-8").splitlines():
        if line.startswith("## "):
            section = []
            config.nav.append({line[3:]: section})
        elif link := re.match(r"- \[([^]]+)]\(([^#)]+)\)", line):
            section.append({link[1]: navigation_entry(link[2])})


def navigation_entry(page):
    if page == "../README.md":
        return OVERVIEW
    if page not in DIRECTORIES:
        return page
    others = {str(file.relative_to(DOCS)) for file in (DOCS / DIRECTORIES[page]).glob("*.md")}
    return [page, *sorted(others - {page})]


def on_files(files, config):
    """Adds the files from outside docs."""
    for name, source in {OVERVIEW: ROOT / "README.md", "LICENSE.txt": ROOT / "LICENSE", "site.css": HERE / "site.css"}.items():
        files.append(File.generated(config, name, abs_src_path=str(source)))


def on_page_markdown(markdown, page, **_):
    name = page.file.src_uri
    if name == OVERVIEW:
        markdown = markdown.replace("](docs/", "](").replace("](LICENSE)", "](LICENSE.txt)")
    if name in ("troubleshooting.md", "reference/conditions.md"):
        page.meta["search"] = {"boost": 2}
    to_docs = "../" * name.count("/")
    return indent_lists(markdown.replace(f"]({to_docs}../README.md", f"]({to_docs}{OVERVIEW}"))


def indent_lists(markdown):
    """Indents the content of list items by four spaces, as Python-Markdown requires. GitHub aligns it with the item's text."""
    lines = []
    columns = []  # The column of the text of each open item.
    in_code = False
    for line in markdown.splitlines():
        indent = len(line) - len(line.lstrip())
        while line.strip() and columns and indent < columns[-1]:
            columns.pop()
        text = line[columns[-1]:] if columns else line
        lines.append("    " * len(columns) + text)
        if text.startswith("```"):
            in_code = not in_code
        elif not in_code and (item := re.match(r" *(-|\d+\.) ", line)):
            columns.append(item.end())
            # Without a blank line, the item could continue the previous paragraph.
            lines.insert(-1, "")
    return "\n".join(lines)


def on_page_content(html, page, **_):
    if "|---|" in html:
        raise PluginError(f"{page.file.src_uri} has a table that is not rendered; put a blank line before it")
    # In a table, GitHub needs a backslash before a pipe, even in code.
    return re.sub(r"<td.*?</td>", lambda cell: cell[0].replace("\\|", "|"), html)
