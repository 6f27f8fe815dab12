"""Keys whose values can be told from their numbers, many times as large as a small maxmemory."""
import hashlib

from cluster_under_test import Client

BATCH = 100


def value_of(number: int, size: int, version: int = 0) -> bytes:
    """It does not compress."""
    return hashlib.shake_128(b"%d:%d" % (number, version)).digest(size)


def fill(link: Client, numbers: range, size: int, version: int = 0) -> None:
    for start in range(0, len(numbers), BATCH):
        batch = numbers[start:start + BATCH]
        link.send(*(("SET", f"key:{number}", value_of(number, size, version)) for number in batch))
        for _ in batch:
            link.read()


def wrong_keys(link: Client, numbers: range, size: int, version: int = 0) -> list[int]:
    wrong = []
    for start in range(0, len(numbers), BATCH):
        batch = numbers[start:start + BATCH]
        link.send(*(("GET", f"key:{number}") for number in batch))
        wrong += [number for number in batch if link.read_item() != value_of(number, size, version)]
    return wrong


def info_of(link: Client, *sections: str) -> dict[str, str]:
    return dict(line.split(":", 1) for line in link.call("INFO", *sections).decode().splitlines() if ":" in line)
