"""Files that are private from their first byte, and folders that appear whole or not at all."""
from __future__ import annotations

import os
import shutil
import tempfile
from contextlib import contextmanager
from pathlib import Path
from typing import Iterator

PRIVATE, PUBLIC = 0o600, 0o644


def write(path: Path, text: str, mode: int = PRIVATE) -> None:
    """Replaces the file in one step, so a running server never reads half of it."""
    descriptor, unfinished = tempfile.mkstemp(dir=path.parent, prefix=".unfinished-")
    with open(descriptor, "w", encoding="utf-8", errors="surrogateescape") as file:
        file.write(text)
        file.flush()
        os.fchmod(descriptor, mode)
        os.fsync(descriptor)
    os.replace(unfinished, path)


@contextmanager
def new_folder(path: Path) -> Iterator[Path]:
    """Yields an empty folder with mode 0700, which gets the name `path` if all goes well, and is deleted otherwise."""
    try:
        unfinished = Path(tempfile.mkdtemp(dir=path.parent, prefix=".unfinished-"))
    except OSError as error:
        raise OSError(f"cannot create {path}: {error.strerror}") from None
    try:
        yield unfinished
        unfinished.rename(path)
    except BaseException:
        shutil.rmtree(unfinished)
        raise
