"""A stand-in for the Dockerfile's image, made without a registry: the same programs at the same paths, from this machine."""
import glob
import hashlib
import io
import json
import os
import re
import subprocess
import tarfile

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", ".."))
PYTHON = "/usr/bin/python3"
PAUSE = "torc-pause:0"


def dockerfile():
    with open(f"{ROOT}/utils/package/container/Dockerfile", encoding="utf-8") as file:
        return file.read()


def contents(server):
    """The file of this machine for each path of the image."""
    files = {"/usr/bin/torc-server": server, "/usr/share/torc/torc-admin": f"{ROOT}/utils/torc-admin"}
    files["/etc/torc/torc.conf"] = f"{ROOT}/conf/torc.conf"
    files.update({path: f"{ROOT}/{source}" for source, path in re.findall(r"^COPY (utils/\S+) (\S+)$", dockerfile(), re.M)})
    for source in glob.glob(f"{ROOT}/utils/lib/*/*.py"):
        files[source.replace(f"{ROOT}/utils", "/usr/share/torc")] = source
    programs = ["/usr/bin/env", "/bin/sleep", "/bin/bash", "/bin/grep", "/usr/bin/getent"]
    if re.search(r"apt-get install .* python3\b", dockerfile()):
        library = os.path.realpath(PYTHON).replace("/bin/", "/lib/")
        programs += [PYTHON, *glob.glob(f"{library}/lib-dynload/*.so")]
        files.update({path: path for path in glob.glob(f"{library}/**/*.py*", recursive=True) if os.path.exists(path)})
    linked = subprocess.run(["ldd", server, *programs], check=True, capture_output=True, text=True).stdout
    files.update({path: path for path in programs + re.findall(r"(/\S+) \(0x", linked)})
    return files


def save(server, name, path):
    """Writes the image, and the one that holds a pod's namespaces, as `docker save` does."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w", dereference=True) as archive:
        for inside, source in contents(server).items():
            archive.add(source, inside.lstrip("/"))
        link = tarfile.TarInfo("usr/bin/torc-admin")
        link.type, link.linkname = tarfile.SYMTYPE, "../share/torc/torc-admin"
        archive.addfile(link)
    members = {"layer.tar": layer.getvalue()}
    rootfs = {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(members["layer.tar"]).hexdigest()]}
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    manifest = []
    entrypoint = json.loads(re.search(r"^ENTRYPOINT (.*)", dockerfile(), re.M)[1])
    for i, (tag, command) in enumerate(((name, entrypoint), (PAUSE, ["sleep", "infinity"]))):
        config = {"User": "637:637", "Env": ["PATH=/usr/bin:/bin"], "WorkingDir": "/var/lib/torc", "Entrypoint": command}
        description = {"architecture": architecture, "os": "linux", "config": config, "rootfs": rootfs}
        members[f"{i}.json"] = json.dumps(description).encode()
        manifest.append({"Config": f"{i}.json", "RepoTags": [tag], "Layers": ["layer.tar"]})
    members["manifest.json"] = json.dumps(manifest).encode()
    with tarfile.open(path, "w") as archive:
        for member, data in members.items():
            info = tarfile.TarInfo(member)
            info.size = len(data)
            archive.addfile(info, io.BytesIO(data))
