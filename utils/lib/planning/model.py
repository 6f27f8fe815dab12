"""What a load asks of each node of a cluster. The constants come from conf/manual/SIZING.md and utils/bench/CLUSTER.md."""
from __future__ import annotations

import argparse
import math
import re
from dataclasses import dataclass

# Of a string beside its key and value: the header in their allocation, and its share of the hash table.
HEADER_BYTES, TABLE_BYTES = 8, 11
# µs of CPU for a request: what it takes by itself, and what is shared by all that come in one pipeline. A write costs all nodes
# together more with each copy.
READ_US, READ_SHARED_US = 0.2, 6.0
COPY_US, COPY_SHARED_US = 3.6, 14.0
# The disk tier (conf/manual/TIER.md): a cold key's memory, what its row has beside key and value, and µs of CPU to read it and to
# make room for it.
COLD_KEY_BYTES, ROW_BYTES, COLD_US = 7, 48, 60.0
# Request and reply beside key and value, and the entry of a log, with TCP's part for small ones.
FRAME_BYTES = 60
# A core that is busier makes requests wait for several others.
BUSY_MAX = 0.7
# A machine needs this multiple of maxmemory, and these bytes more: conf/manual/SIZING.md.
MEMORY_FACTOR, PROCESS_BYTES = 1.33, 20 * 2**20
# maxmemory should be this multiple of the data.
HEADROOM = 1.1
# The fewest nodes of which one may fail; with two copies the third is the witness.
SAFE_NODES_MIN = 3
FEW_PARTITIONS, MANY_PARTITIONS = 1024, 16384
UNITS = {"": 1, "k": 10**3, "m": 10**6, "g": 10**9, "t": 10**12, "kb": 2**10, "mb": 2**20, "gb": 2**30, "tb": 2**40}


def amount(text: str) -> float:
    """1000000, 1e6, 1m; of bytes also 64gb."""
    found = re.fullmatch(r"([0-9.]+(?:e[0-9]+)?)\s*([a-z]*)", text.strip().lower().replace(",", "").replace("_", ""))
    try:
        if found is None or found[2] not in UNITS:
            raise ValueError
        return float(found[1]) * UNITS[found[2]]
    except ValueError:
        raise argparse.ArgumentTypeError(f"'{text}' is no number such as 1000000, 1e6, 5m or 64gb") from None


def string_bytes(key_and_value: float) -> float:
    """The allocator has four sizes for each doubling, at least 16 bytes apart."""
    size = key_and_value + HEADER_BYTES
    step = max(16, 2 ** (math.ceil(math.log2(size)) - 3))
    return math.ceil(size / step) * step + TABLE_BYTES


@dataclass
class Load:
    """What the cluster has to hold and to do."""

    keys: float
    bytes_per_key: float
    request_bytes: float
    ops: float
    read_share: float
    pipeline: float
    copies: int
    hot_share: float = 1  # of the keys; the others are in the disk tier
    cold_request_share: float = 0

    def memory_bytes(self) -> float:
        """Of one copy."""
        return self.keys * (self.hot_share * self.bytes_per_key + (1 - self.hot_share) * COLD_KEY_BYTES)

    def cold_bytes(self) -> float:
        return self.keys * (1 - self.hot_share) * (self.bytes_per_key - HEADER_BYTES - TABLE_BYTES + ROW_BYTES)

    def cold_reads(self) -> float:
        """Of an average request: each copy reads a cold key that is written."""
        return self.cold_request_share * (self.read_share + (1 - self.read_share) * self.copies)

    def cpu_us(self) -> float:
        """Of all nodes together, for an average request."""
        read = READ_US + READ_SHARED_US / self.pipeline
        write = read + (self.copies - 1) * (COPY_US + COPY_SHARED_US / self.pipeline)
        return self.read_share * read + (1 - self.read_share) * write + self.cold_reads() * COLD_US


@dataclass
class Machine:
    memory: float
    cores: float
    network_bits: float

    def maxmemory_mb(self) -> int:
        """The most that fits."""
        return max(math.floor((self.memory - PROCESS_BYTES) / MEMORY_FACTOR / 2**20), 1)


@dataclass
class Node:
    """What the fullest node of a cluster of this size has, once another one is lost."""

    count: int
    data_bytes: float
    busy_cores: float
    network_bits: float
    cold_bytes: float
    cold_reads: float  # a second

    @staticmethod
    def of(load: Load, count: int) -> "Node":
        left = max(count - 1, load.copies, 1)
        partitions = partitions_for(count)
        # Nodes have whole partitions: the fullest one has the mean rounded up.
        mean = partitions * load.copies / left
        share = max(math.ceil(mean) / mean, 1.05 if left > load.copies else 1) / left
        writes = load.ops * (1 - load.read_share)
        traffic = load.ops + writes * 2 * (load.copies - 1)  # each copy is sent, and received
        return Node(count, load.memory_bytes() * load.copies * share, load.ops * load.cpu_us() / 1e6 * share,
                    traffic * (load.request_bytes + FRAME_BYTES) * 8 * share, load.cold_bytes() * load.copies * share,
                    load.ops * load.cold_reads() * share)

    def lacks(self, machine: Machine) -> list[str]:
        wanted = {"memory": self.data_bytes / 2**20 / machine.maxmemory_mb(),
                  "CPU": self.busy_cores / (machine.cores * BUSY_MAX),
                  "network": self.network_bits / (machine.network_bits * BUSY_MAX)}
        return [name for name, share in wanted.items() if share > 1]


def keys_that_fit(bytes_per_key: float, copies: int, nodes_up: int, machine: Machine) -> int:
    """With all their copies on the nodes that are up."""
    one_key = Load(keys=1, bytes_per_key=bytes_per_key, request_bytes=0, ops=0, read_share=1, pipeline=1, copies=copies)
    return math.floor(machine.maxmemory_mb() * 2**20 / HEADROOM / Node.of(one_key, nodes_up + 1).data_bytes)


def partitions_for(count: int) -> int:
    return FEW_PARTITIONS if count <= 200 else MANY_PARTITIONS


def shown_bytes(value: float) -> str:
    for unit, size in (("TB", 2**40), ("GB", 2**30), ("MB", 2**20)):
        if value >= size:
            return f"{value / size:.3g} {unit}" if value < 999.5 * size else f"{value / size:.0f} {unit}"
    return f"{value / 2**10:.0f} KB"
