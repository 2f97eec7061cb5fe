"""The pages for users, README.md, CONTRIBUTING.md and docs/, as what a test can hold them to:
examples, headings and links.

An example is a line that begins with `$ ` in a block of code, the lines that continue it with `> `,
and below them what it prints. There a line `...` stands for any number of lines.
"""

import dataclasses
import glob
import os
import re

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))


@dataclasses.dataclass
class Example:
    place: str  # "docs/operate/cluster.md:17"
    command: str
    printed: list  # lines


@dataclasses.dataclass
class Section:
    """What follows a heading of the second level: its examples build on each other."""
    title: str
    examples: list


def names():
    """Of all pages, from the root."""
    docs = glob.glob("docs/**/*.md", root_dir=ROOT, recursive=True)
    return ["README.md", "CONTRIBUTING.md", *sorted(docs)]


def read(name):
    with open(os.path.join(ROOT, name), encoding="utf-8") as file:
        return file.read()


def sections(name):
    """Those of a page that have examples."""
    found = [Section("", [])]
    example = indent = None
    for number, line in enumerate(read(name).splitlines(), 1):
        text = line.strip()
        if line.startswith("## "):
            found.append(Section(line[3:], []))
        if text.startswith("$ "):
            indent = line.index("$")
            example = Example(f"{name}:{number}", text[2:], [])
            found[-1].examples.append(example)
        elif example and (text.startswith("```") or text and line[:indent].strip()):
            example = None  # the block has ended
        elif example and text.startswith("> ") and not example.printed:
            example.command += "\n" + text[2:]
        elif example:
            example.printed.append(line[indent:].rstrip())
    for section in found:
        for example in section.examples:
            while example.printed and not example.printed[-1]:
                example.printed.pop()
    return [section for section in found if section.examples]


def _without_code(text):
    text = re.sub(r"^( *)```.*?^\1```", "", text, flags=re.DOTALL | re.MULTILINE)
    return re.sub(r"^ {4}.*$", "", text, flags=re.MULTILINE)


def headings(name):
    return [re.sub(r"[`*]", "", title)
            for title in re.findall(r"^#+ +(.+?) *$", _without_code(read(name)), re.MULTILINE)]


def paragraph_titles(name):
    """**Like this.** At the beginning of a paragraph."""
    return re.findall(r"^\*\*(.+?)\.\*\*", _without_code(read(name)), re.MULTILINE)


def anchors(name):
    """As GitHub makes them of headings."""
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in headings(name)}


def links(name):
    """What [links](like this) of a page point to."""
    return re.findall(r"\]\(([^)\s]+)\)", _without_code(read(name)))
