"""Builds images from this machine's programs, and runs scripts in them."""
import gzip
import hashlib
import io
import json
import os
import pathlib
import re
import shutil
import subprocess
import tarfile

import simulator

TOOLS = "sh cat ls rm mv ln mkdir rmdir stat chmod chown readlink id env sleep sync setpriv flock"


def link(target):
    return {"type": tarfile.SYMTYPE, "linkname": target}


def hard_link(target):
    return {"type": tarfile.LNKTYPE, "linkname": target}


def folder_entry(**attributes):
    return {"type": tarfile.DIRTYPE, "mode": 0o755, **attributes}


def layer(entries):
    """An entry is a text, bytes, or the members of a TarInfo with an optional "content"."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for path, entry in entries.items():
            members = dict(entry) if isinstance(entry, dict) else {"content": entry}
            content = members.pop("content", b"")
            content = content.encode() if isinstance(content, str) else content
            info = tarfile.TarInfo(path)
            info.size = len(content)
            info.mode = 0o755 if content[:2] in (b"#!", b"\x7fE") else 0o644
            for name, value in members.items():
                setattr(info, name, value)
            archive.addfile(info, io.BytesIO(content))
    return out.getvalue()


def base_layer():
    """A shell and a few tools, with the links of a merged /usr."""
    programs = {name: shutil.which(name) for name in TOOLS.split()}
    needed = subprocess.check_output(["ldd", *programs.values()], text=True)
    entries = {f"usr/bin/{name}": pathlib.Path(path).read_bytes()
               for name, path in programs.items()}
    for path in sorted(set(re.findall(r"(/\S+) \(0x", needed))):
        entries[f"usr/lib/{os.path.basename(path)}"] = pathlib.Path(path).read_bytes()
    return layer({**entries, "bin": link("usr/bin"), "lib": link("usr/lib"),
                  "lib64": link("/usr/lib"), "tmp": folder_entry(mode=0o1777),
                  "etc/passwd": "root:x:0:0::/root:/bin/sh\ndb:x:70:71::/var/db:/bin/sh\n",
                  "etc/group": "root:x:0:\ndb:x:71:\nstaff:x:50:\n"})


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def configuration(layers, defaults):
    return json.dumps({"architecture": "amd64", "os": "linux", "config": defaults,
                       "rootfs": {"type": "layers", "diff_ids": [*map(digest, layers)]}}).encode()


def save(path, images):
    """Writes what `docker save` would. `images` has the layers and the defaults of each name."""
    entries, manifest = {}, []
    for name, (layers, defaults) in images.items():
        config = configuration(layers, defaults)
        files = {digest(each)[7:] + "/layer.tar": each for each in layers}
        entries |= {**files, digest(config)[7:] + ".json": config}
        manifest.append({"Config": digest(config)[7:] + ".json", "RepoTags": [name],
                         "Layers": [digest(each)[7:] + "/layer.tar" for each in layers]})
    pathlib.Path(path).write_bytes(layer({**entries, "manifest.json": json.dumps(manifest)}))


def write_layout(path, layers, defaults):
    """Writes an OCI layout whose index also has an image for another platform."""
    def blob(data):
        data = data if isinstance(data, bytes) else json.dumps(data).encode()
        file = pathlib.Path(path, "blobs", *digest(data).split(":"))
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(data)
        return {"digest": digest(data), "size": len(data)}

    manifest = blob({"config": blob(configuration(layers, defaults)),
                     "layers": [blob(gzip.compress(each, 1)) for each in layers]})
    index = blob({"manifests": [
        {"digest": digest(b"absent"), "platform": {"os": "linux", "architecture": "arm64"}},
        {**manifest, "platform": {"os": "linux", "architecture": "amd64"}}]})
    pathlib.Path(path, "index.json").write_text(json.dumps({"manifests": [index]}))
    pathlib.Path(path, "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')


def script(text, image="image.tar", **more):
    return {"image": image, "server": "sh /script", "ready": True,
            "files": {"/script": [*text.splitlines(), "sleep 999"]}, **more}


def play(nodes, *options, code=(0, 2), **more):
    pathlib.Path("s.json").write_text(json.dumps({"duration": "5s", "nodes": nodes, **more}))
    done = simulator.ballast("run", "s.json", "--allow-programs", "--out", "out", "--json",
                             *options, code=code)
    return json.loads(done.stdout)


def timed_log(node=1):
    lines = re.findall(r"^ *(\d+\.\d+)  (.*)", pathlib.Path(f"out/n{node}.log").read_text(), re.M)
    return [(float(time), text) for time, text in lines if not text.startswith(("[", "--"))]


def log(node=1):
    return [text for _, text in timed_log(node)]
