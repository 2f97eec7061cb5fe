"""Reads the write-ahead log of a data folder, without a server.

    file     := block...     of 32 KiB, padded with zeros
    block    := fragment...
    fragment := checksum:u32 size:u16 type:u8 part-of-a-batch
    batch    := sequence:u64 count:u32 (tag:u8 [family:varint] key:bytes [value:bytes])...
"""

import collections
import io
import pathlib
import struct

BLOCK_BYTES, HEADER_BYTES, BATCH_HEADER_BYTES = 32768, 7, 12
PADDING, FULL, FIRST, MIDDLE, LAST = range(5)
# Tag -> the operation, and whether it names its column family.
TAGS = {0: ("delete", False), 1: ("put", False), 2: ("merge", False), 15: ("delete range", False),
        4: ("delete", True), 5: ("put", True), 6: ("merge", True), 14: ("delete range", True)}
LOG_DATA = 3  # the tag of bytes that belong to no key
# By the id of their family.
COLUMNS = ("search", "records", "expiry", "hints", "meta", "bodies", "value-log")


def _batches(log):
    batch = b""
    while block := log.read(BLOCK_BYTES):
        while len(block) >= HEADER_BYTES:
            size, kind = struct.unpack_from("<HB", block, 4)
            if kind == PADDING or HEADER_BYTES + size > len(block):
                break
            assert kind <= LAST, kind
            batch += block[HEADER_BYTES:HEADER_BYTES + size]
            block = block[HEADER_BYTES + size:]
            if kind in (FULL, LAST):
                yield io.BytesIO(batch[BATCH_HEADER_BYTES:])
                batch = b""


def _varint(batch):
    [byte] = batch.read(1)
    return byte if byte < 128 else byte - 128 + (_varint(batch) << 7)


def _apply(batch, columns):
    while tag := batch.read(1):
        if tag[0] == LOG_DATA:
            batch.read(_varint(batch))
            continue
        operation, has_family = TAGS[tag[0]]
        entries = columns[COLUMNS[_varint(batch) if has_family else 0]]
        key = batch.read(_varint(batch))
        if operation == "delete":
            entries.pop(key, None)
            continue
        value = batch.read(_varint(batch))
        if operation == "delete range":
            for each in [each for each in entries if key <= each < value]:
                del entries[each]
        else:
            entries[key] = value if operation == "put" else entries.get(key, b"") + value


def logged_entries(folder):
    """Column -> key -> value, followed by its patches, of what the log writes and does not delete."""
    columns = collections.defaultdict(dict)
    for path in sorted(pathlib.Path(folder).glob("*.log")):
        with path.open("rb") as log:
            for batch in _batches(log):
                _apply(batch, columns)
    return columns
