#!/usr/bin/env bash
# Prints the path of MinIO, which it installs from conda-forge on first use. Exits with 77 without micromamba.
set -euo pipefail

VERSION=2025.01.20.14.49.07
FILES=${QUORATE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/quorate}/test/minio/$VERSION

mkdir -p "$FILES"
exec 9>"$FILES.lock"
flock 9
if [ ! -x "$FILES/minio" ]; then
    if ! command -v micromamba >/dev/null; then
        echo "micromamba is missing: tests on MinIO are skipped" >&2
        exit 77
    fi
    rm -rf "$FILES/conda"
    micromamba create -q -y -p "$FILES/conda" -c conda-forge "minio-server=$VERSION" >&2
    cp "$FILES/conda/bin/minio" "$FILES/minio.part"
    rm -rf "$FILES/conda"
    mv "$FILES/minio.part" "$FILES/minio"
fi
echo "$FILES/minio"
