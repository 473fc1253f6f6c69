#!/usr/bin/env bash
# Prints a container image in the format of "docker save". Its only layer has the programs, in /usr/local/bin, and
# their libraries. The tests build their images this way and never pull one.
#
#   image.sh NAME:TAG COMMAND-AS-JSON PROGRAM...
set -euo pipefail

name=$1 command=$2
shift 2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

install -D -t "$work/fs/usr/local/bin" "$@"
install -d -m 1777 "$work/fs/tmp"
# ldd omits the loader of a Go program that needs no library.
shopt -s nullglob
for file in /lib*/ld-linux*.so.* $(ldd "$@" 2>/dev/null | grep -F '(0x' | grep -o '/[^ ]*'); do
    install -D "$file" "$work/fs$file"
done
tar -C "$work/fs" -cf "$work/layer.tar" .
cat >"$work/config.json" <<JSON
{"architecture": "$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')", "os": "linux",
 "config": {"Env": ["PATH=/usr/local/bin"], "Cmd": $command},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <"$work/layer.tar" | cut -c-64)"]}}
JSON
echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"$name\"], \"Layers\": [\"layer.tar\"]}]" >"$work/manifest.json"
tar -C "$work" -c manifest.json config.json layer.tar
