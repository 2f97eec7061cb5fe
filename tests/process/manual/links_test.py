"""Pages and sources name only pages, sections and figures that there are."""

import glob
import os
import re

import pages
from kindred import run

SOURCES = ("src/**/*", "tests/**/*", "redis-compat-tests/*", "conf/**/*", "packaging/*",
           "Makefile", "CMakeLists.txt")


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


def linked_from(name):
    return {os.path.normpath(os.path.join(os.path.dirname(name), link.partition("#")[0]))
            for link in pages.links(name)}


def test_the_indexes_lead_to_all_pages(_):
    listed = {"README.md"}
    for index in ("README.md", "docs/README.md", "docs/benchmarks/README.md",
                  "docs/internals/architecture.md"):
        assert index in listed
        listed |= linked_from(index)
    assert set(pages.names()) <= listed, set(pages.names()) - listed


def test_alerts_name_sections_that_exist(_):
    text = " ".join(pages.read("conf/prometheus/alerts.yml").split())
    named = re.findall(r"(docs/[\w/-]+\.md), ([\w ]+)", text)
    assert len(named) == text.count("docs/") > 0, named
    for page, section in named:
        assert section in pages.headings(page), (page, section)


def test_sources_name_sections_that_there_are(_):
    """As in: docs/internals/writes.md, "Guarded writes"."""
    named = 0
    broken = []
    for name in files(*SOURCES):
        if not name.endswith((".h", ".cc", ".py", ".txt", ".sh", ".yaml", "Makefile")):
            continue
        text = re.sub(r"\s+(//|#)?\s*", " ", pages.read(name))
        for page, section in re.findall(r'\b(docs/[\w/-]+\.md)(?:, "([^"]+)")?', text):
            named += 1
            if not files(page) or section and section not in (
                    pages.headings(page) + pages.paragraph_titles(page)):
                broken.append(f'{name}: {page}, "{section}"')
    assert named > 10 and not broken, (named, broken)


def test_tables_of_measurements_are_only_in_the_benchmarks(_):
    head = re.compile(r"^\|.*\b(op/s|p50|p99|ratio)\b.*\s\| ---", re.MULTILINE)
    measured = [name for name in pages.names() if head.search(pages.read(name))]
    assert {os.path.dirname(name) for name in measured} == {"docs/benchmarks"}, measured


if __name__ == "__main__":
    run(globals())
