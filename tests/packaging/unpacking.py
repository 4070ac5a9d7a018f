# SPDX-License-Identifier: Apache-2.0
"""Opens packages for the tests, and inspects the programs in them."""

import hashlib
import json
import os
import re
import tarfile

from calls import run_program


def run(*command, timeout=600, **options):
    return run_program(*command, timeout=timeout, **options).stdout


def elf_files(folder):
    for path in folder.rglob("*"):
        if path.is_file() and not path.is_symlink():
            with path.open("rb") as file:
                if file.read(4) == b"\x7fELF":
                    yield path


def library_search_path(binary):
    """The entries of RPATH and RUNPATH. The loader resolves empty and relative ones in the working directory."""
    section = run("readelf", "--dynamic", binary, env={**os.environ, "LC_ALL": "C"})
    return [entry for path in re.findall(r"\((?:RPATH|RUNPATH)\).*\[(.*)\]", section) for entry in path.split(":")]


def unpack_image(package, architecture, root):
    """Extracts the files of one architecture, after a check of all digests. Returns the image's settings."""
    with tarfile.open(package) as archive:
        files = {member.name: archive.extractfile(member).read() for member in archive}
        for name, content in files.items():
            if name.startswith("blobs/"):
                assert name == f"blobs/sha256/{hashlib.sha256(content).hexdigest()}"

        def path(descriptor):
            name = "blobs/" + descriptor["digest"].replace(":", "/")
            assert len(files[name]) == descriptor["size"]
            return name

        entries = json.loads(files["index.json"])["manifests"]
        names = [entry["annotations"]["io.containerd.image.name"].removeprefix("docker.io/library/") for entry in entries]
        docker_images = json.loads(files["manifest.json"])
        assert names == docker_images[0]["RepoTags"] and "sluice:latest" in names, names
        assert len({entry["digest"] for entry in entries}) == 1
        (chosen,) = [each for each in json.loads(files[path(entries[0])])["manifests"]
                     if each["platform"] == {"architecture": architecture, "os": "linux"}]
        manifest = json.loads(files[path(chosen)])
        assert path(manifest["config"]) in [image["Config"] for image in docker_images]
        with tarfile.open(fileobj=archive.extractfile(path(manifest["layers"][0]))) as layer:
            layer.extractall(root, filter="fully_trusted")  # other filters change the modes and refuse absolute links
    configuration = json.loads(files[path(manifest["config"])])
    assert configuration["architecture"] == architecture
    return configuration["config"]
