"""Whether the matrix knows all that the server and its source declare."""
import glob
import os
import re

from visitor import Visitor

HERE = os.path.dirname(os.path.abspath(__file__))
SOURCE = os.path.join(HERE, "..", "..", "src")


def declared_types():
    """What TYPE can return: the name of each TypeOps, or the names of its kinds."""
    names = set()
    for path in glob.glob(os.path.join(SOURCE, "types", "**", "*.cc"), recursive=True):
        with open(path, encoding="utf-8") as file:
            text = file.read()
        for name, rest in re.findall(r'^(?:const|constexpr) TypeOps \w+ = \{\s*\.name = "([^"]+)"(.*?)\};$', text, re.S | re.M):
            kinds = re.search(r'\.kind_name = (?:(\w+),|[^"]*("[^"]+"))', rest)
            if kinds is None:
                names.add(name)
            else:
                listed = kinds[2] or re.search(rf"{kinds[1]}\(.*?^\}}", text, re.S | re.M)[0]
                names.update(re.findall(r'"([^"]+)"', listed))
    return names


def count_declared_types():
    with open(os.path.join(SOURCE, "store", "type_ops.h"), encoding="utf-8") as file:
        return int(re.search(r"kValueTypeCount = (\d+)", file.read())[1])


def listed_settings():
    with open(os.path.join(HERE, "settings.txt"), encoding="utf-8") as file:
        return {word for line in file if not line.startswith("#") for word in line.split()}


def find_gaps(node, things):
    """`node` holds the things."""
    with Visitor(node) as visitor:
        held = {visitor.run(thing.db, [("TYPE", thing.key)])[0] for thing in things.values() if thing.key}
    gaps = [f"the type {name} is not in things.py" for name in sorted(declared_types() - held)]
    gaps += [f"the type {name} is not found in the source" for name in sorted(held - declared_types())]
    counted = sum(name.startswith("mem_keys_") for name in node.figures("INFO", "memory"))
    if counted != count_declared_types():
        gaps.append(f"the server has {count_declared_types()} types of value, and things.py {counted}")
    settings = {name.decode() for name in node.call("CONFIG", "GET", "*")[::2]}
    gaps += [f"the setting {name} is not in settings.txt" for name in sorted(settings - listed_settings())]
    return gaps + [f"settings.txt has {name}, and the server has not" for name in sorted(listed_settings() - settings)]
