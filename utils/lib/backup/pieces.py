"""A backup of any size in little memory: torc-server cuts its RDB files into pieces, and a scratch server loads each in turn."""
from __future__ import annotations

import functools
import os
import shutil
import subprocess
import time
from contextlib import closing
from typing import IO, Callable, Generator

from backup.rdb_stream import BadBackup
from backup.scratch_server import DAMAGED, ScratchServer, omissions_in
from copying.link import Address, Link, pack
from copying.target import Target

PIECE_BYTES = 16 << 20  # as src/persist/rdb_splitter.h counts them
BATCH_KEYS_MAX = 2000
COPY_BYTES = 1 << 20
REPLAY_MEMORY = "64mb"
SAVE_S = 24 * 3600
PROGRESS_S = 5.0


class Pieces:
    """`folder` is private, and holds the RDB files."""

    def __init__(self, binary: str, folder: str, say: Callable[[str], None]) -> None:
        self.binary, self.folder, self.say = binary, folder, say
        self.names: list[str] = []
        self.bytes_read = 0
        self.next_progress = 0.0
        self._say_once = functools.cache(say)
        usage = subprocess.run([binary, "--help"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout
        self.can_split = b"--split-snapshot" in usage
        if not self.can_split:
            say(f"{binary} cannot read a backup in pieces, and needs memory for all of it")

    def add_file(self) -> str:
        """The path at which the next RDB file is expected."""
        self.names.append(f"{len(self.names)}.rdb")
        return os.path.join(self.folder, self.names[-1])

    def add_log(self, options: list[str]) -> None:
        """`options` name an append-only log. Any command may need any key, so keys that do not fit go to a disk tier."""
        tier = ["--maxmemory", REPLAY_MEMORY, "--maxdisk", str(shutil.disk_usage(self.folder).total)] if self.can_split else []
        name = os.path.basename(self.add_file())
        self.say("replaying the log")
        with ScratchServer(self.binary, self.folder, *options, *tier, "--dbfilename", name) as server, \
                closing(Link(server.address, timeout_s=SAVE_S)) as link:
            self._warn(server.omissions())
            link.ask("SAVE")

    def servers(self) -> Generator[Address, None, None]:
        """Each has one piece, until the next is asked for. Raises a BadBackup where a file is not sound."""
        self.bytes_read, self.next_progress = 0, time.monotonic() + PROGRESS_S
        for name in self.names:
            end = self.bytes_read + self._size_of(name)
            with closing(self._split(name) if self.can_split else (whole for whole in [name])) as pieces:
                for piece in pieces:
                    with ScratchServer(self.binary, self.folder, "--appendonly", "no", "--dbfilename", piece) as server:
                        self._warn(server.omissions())
                        yield server.address
            self.bytes_read = end

    def show(self, text: str) -> None:
        """Says it from time to time, with how far servers() is."""
        if time.monotonic() >= self.next_progress:
            self.next_progress = time.monotonic() + PROGRESS_S
            self.say(f"{100 * self.bytes_read // max(1, sum(map(self._size_of, self.names)))} %: {text}")

    def _size_of(self, name: str) -> int:
        return os.path.getsize(os.path.join(self.folder, name))

    def _warn(self, omissions: list[str]) -> None:
        for line in omissions:
            self._say_once(line)

    def _split(self, name: str) -> Generator[str, None, None]:
        piece, start = "piece.rdb", self.bytes_read
        with open(os.path.join(self.folder, "split.log"), "w+", encoding="utf-8", errors="replace") as log, \
                subprocess.Popen([self.binary, "--split-snapshot", name, str(PIECE_BYTES)], cwd=self.folder,
                                 stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log) as splitter:
            assert splitter.stdout is not None
            try:
                while line := splitter.stdout.readline():
                    size, offset = map(int, line.split())
                    if not _copy(splitter.stdout, os.path.join(self.folder, piece), size):
                        break
                    self.bytes_read = start + offset
                    yield piece
                status = splitter.wait()
            finally:
                splitter.kill()
            log.seek(0)
            lines = log.read().splitlines()
        self._warn(omissions_in(lines))
        if status != 0:
            raise BadBackup(f"{DAMAGED}: {lines[-1]}" if status == 1 and lines else f"{self.binary} ends with status {status}")


def batches_of(piece: Link, db: int, target: Target) -> list[list[bytes]]:
    """Selects the database, and returns its keys. A batch has one leader at the target, and at most an eighth of the keys:
    copying and comparing hold several copies of each value."""
    piece.ask("SELECT", db)
    lines = piece.ask_unparsed(pack("KEYS", "*")).split(b"\r\n")
    has_no_line_breaks = len(lines) == 2 * int(lines[0][1:]) + 2
    keys = lines[2::2] if has_no_line_breaks else piece.ask("KEYS", "*")
    most = max(1, min(BATCH_KEYS_MAX, len(keys) // 8))
    return [led[start:start + most] for led in target.by_leader(keys) for start in range(0, len(led), most)]


def _copy(source: IO[bytes], path: str, size: int) -> bool:
    """Whether so many bytes came."""
    with open(path, "wb") as file:
        while size > 0 and (data := source.read(min(size, COPY_BYTES))):
            size -= file.write(data)
    return size == 0
