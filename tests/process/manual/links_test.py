"""Pages and sources name only pages, sections and figures that there are."""

import glob
import os
import re

import pages
from kindred import run

SOURCES = ("src/**/*", "tests/**/*", "redis-compat-tests/*", "Makefile", "CMakeLists.txt")


def files(*patterns):
    """Names from the root."""
    found = [name for pattern in patterns
             for name in glob.glob(pattern, root_dir=pages.ROOT, recursive=True)]
    return sorted(name for name in found if os.path.isfile(os.path.join(pages.ROOT, name)))


def test_links_between_pages_lead_somewhere(_):
    broken = []
    for name in files("*.md", "docs/**/*.md", "*/README.md", "*/*/README.md"):
        for link in pages.links(name):
            if re.match(r"\w+:", link):
                continue  # another site
            path, _, anchor = link.partition("#")
            target = os.path.normpath(os.path.join(os.path.dirname(name), path)) if path else name
            if not os.path.exists(os.path.join(pages.ROOT, target)) or (
                    anchor and anchor not in pages.anchors(target)):
                broken.append(f"{name}: {link}")
    assert not broken, broken


def test_the_first_page_leads_to_all_others(_):
    links = pages.links("README.md")
    assert not [name for name in pages.names() if name != "README.md" and name not in links], links


def test_sources_name_sections_that_there_are(_):
    """As in: docs/internals/writes.md, "Guarded writes"."""
    named = 0
    broken = []
    for name in files(*SOURCES):
        if not name.endswith((".h", ".cc", ".py", ".txt", "Makefile")):
            continue
        text = re.sub(r"\s+(//|#)?\s*", " ", pages.read(name))
        for page, section in re.findall(r'\b(docs/[\w/]+\.md)(?:, "([^"]+)")?', text):
            named += 1
            if not files(page) or section and section not in (
                    pages.headings(page) + pages.paragraph_titles(page)):
                broken.append(f'{name}: {page}, "{section}"')
    assert named > 10 and not broken, (named, broken)


def test_headline_figures_are_those_of_the_benchmark(_):
    measured = pages.read("docs/performance.md") + pages.read("docs/pipelines.md")
    figures = re.findall(r"\b\d+,\d{3}\b", pages.read("README.md"))
    assert len(figures) >= 4, figures
    assert not [figure for figure in figures if f"| {figure} |" not in measured], figures


if __name__ == "__main__":
    run(globals())
