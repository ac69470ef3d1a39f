#!/bin/sh
# `make-secrets.sh FOLDER NODE...`: makes the secrets of a cluster that FOLDER lacks, and renews certificates that end within 30 days.
# Prints a line for each file that it makes.
set -eu
umask 077
mkdir -p "$1"
cd "$1"
shift

# made FILE: gives the complete file `new` its name.
made() {
    mv new "$1"
    echo "made $1"
}

if [ ! -e admin.token ]; then
    random=$(openssl rand -hex 32)
    printf 'chr_%s\n' "$random" >new
    made admin.token
fi
if [ ! -e secrets.key ]; then
    openssl rand -hex 32 >new
    made secrets.key
fi
if [ ! -e ca.crt ]; then
    openssl req -x509 -newkey ed25519 -nodes -days 3650 -subj "/CN=Chronos nodes" -keyout ca.key -out new
    made ca.crt
fi

mkdir -p nodes
for node; do
    if [ ! -e "nodes/$node.key" ]; then
        rm -f "nodes/$node.crt"
        openssl genpkey -algorithm ed25519 -out new
        made "nodes/$node.key"
    fi
    if ! openssl x509 -in "nodes/$node.crt" -noout -checkend $((30 * 86400)) >/dev/null 2>&1; then
        openssl req -new -key "nodes/$node.key" -subj "/CN=$node" -addext "subjectAltName=DNS:$node" |
            openssl x509 -req -copy_extensions copy -CA ca.crt -CAkey ca.key -CAcreateserial -days 365 -out new
        made "nodes/$node.crt"
    fi
done
