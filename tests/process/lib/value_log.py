"""The files of a node's value log. A value that does not compress lies in them as it is."""

import contextlib
import os
import pathlib

from kindred import Server, info


def segments(server: Server) -> list[pathlib.Path]:
    return sorted(pathlib.Path(server.directory).glob("*.vlog"))


def figure(server: Server, name: str) -> int:
    return int(info(server, "kindred")[name])


def stored_bytes(server: Server) -> int:
    """Of all numbered files, with those that are deleted but still open."""
    sizes = {}
    for folder in (server.directory, f"/proc/{server.pid}/fd"):
        for file in pathlib.Path(folder).iterdir():
            with contextlib.suppress(FileNotFoundError):
                path = os.path.realpath(file)
                if path.startswith(os.path.realpath(server.directory) + "/0"):
                    sizes[path] = file.stat().st_size
    return sum(sizes.values())


def places_of(server: Server, value: bytes) -> list[tuple[pathlib.Path, int]]:
    """The file and the offset of each copy."""
    places = []
    for path in segments(server):
        with contextlib.suppress(FileNotFoundError):
            content, at = path.read_bytes(), -1
            while (at := content.find(value, at + 1)) >= 0:
                places.append((path, at))
    return places


def damage_value(server: Server, value: bytes) -> str:
    """In the middle of each copy. Returns the path of the newest file that has one."""
    places = places_of(server, value)
    assert places, "the value is not in the value log"
    for path, at in places:
        with path.open("r+b") as file:
            file.seek(at + len(value) // 2)
            file.write(b"damage")
    return str(path)
