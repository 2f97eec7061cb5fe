"""How a row is written.

In "LPOP <queue> | RPUSH <queue> <value>", `|` ends a step, which is one round trip. `;` separates
commands that are sent together. Words are quoted as in a shell. Angle brackets hold a name from
command_data.py, or one of these:

    <cursor>   The step is repeated until the server returns the cursor 0.
    <payload>  What DUMP returns for the first fixture of the row.

All steps together are one round, which has to leave each key as large as it was.
"""

import dataclasses
import functools
import re
import shlex

from command_data import FIXTURES, PART_OF

NAME = re.compile(r"<([a-z_0-9]+)>")


@functools.cache
def parse(text):
    """Steps, of commands, of words."""
    steps = [[[]]] if text else []
    for word in shlex.split(text):
        if word == "|":
            steps.append([[]])
        elif word == ";":
            steps[-1].append([])
        else:
            steps[-1][-1].append(word)
    return steps


def fill_in(command, values):
    words = []
    for word in command:
        if whole := NAME.fullmatch(word):
            value = values[whole[1]]
            words += value if isinstance(value, list) else [value]
        else:
            words.append(NAME.sub(lambda name: str(values[name[1]]), word))
    return words


@dataclasses.dataclass(frozen=True)
class Row:
    text: str
    title: str = ""  # if the text is too long to be one
    setup: str = ""  # runs once for each copy of the keys, and is not timed
    prepare: str = ""  # runs before each round, and is not timed
    listener: str = ""  # what another connection has sent
    peer: str = ""  # the peer's commands, if `text` has HTTP requests: method, path and body
    size: str = ""  # "small" or "large", if only one makes sense
    port: str = ""  # "standalone" or "cluster", likewise
    misses: bool = False  # a reply may be nil or empty

    @property
    def name(self):
        return self.title or NAME.sub(r"\1", self.text)

    @functools.cached_property
    def fixtures(self):
        names = NAME.findall(" ".join((self.setup, self.prepare, self.text)))
        return list(dict.fromkeys(PART_OF.get(name, name) for name in names
                                  if name in FIXTURES or name in PART_OF))

    @property
    def commands(self):
        """The words of each timed command."""
        return [] if self.peer else [command for step in parse(self.text) for command in step]

    def has_size(self, size):
        return size == self.size if self.size else size == "small" or bool(self.fixtures)


def rows(lines, **options):
    """One for each line."""
    return [Row(line.strip(), **options) for line in lines.strip().splitlines()]


def on_copy(fixture, lines, **options):
    """Rows that use up <new>, which is a copy of the fixture at the start of each round."""
    return [dataclasses.replace(row, title=row.name.replace(" new", f" copy-of-{fixture}", 1))
            for row in rows(lines, prepare=f"COPY <{fixture}> <new> REPLACE", **options)]


def whole_key(fixture):
    """The commands for any type whose cost may depend on the type."""
    return [*rows(f"""
        RENAME <{fixture}> <new> | RENAME <new> <{fixture}>
        COPY <{fixture}> <new> REPLACE
        DUMP <{fixture}>
        EXPIRE <{fixture}> <day> | PERSIST <{fixture}>
        MEMORY USAGE <{fixture}>
        OBJECT ENCODING <{fixture}>"""),
            Row("RESTORE <new> 0 <payload> REPLACE", f"RESTORE new 0 dump-of-{fixture} REPLACE",
                setup=f"EXISTS <{fixture}>"),
            *on_copy(fixture, "DEL <new>")]


@dataclasses.dataclass(frozen=True)
class Family:
    """Rows that share their servers."""
    name: str
    rows: list
    whole_database: bool = False  # its rows see all keys, so there is one copy of them
