#!/bin/sh
# Starts the node of a pod. Pod 0 restores the snapshot on its volume, if there is one: docs/operation/kubernetes.md, "Backup and restore".
set -eu
restore=/var/lib/chronos/restore
case $CHRONOS_CLUSTER_NODE_ID in
*-0) [ ! -e "$restore" ] || set -- --restore-snapshot "$restore" ;; # a second start with the same file does nothing
esac
exec chronos --config /etc/chronos/config/chronos.yaml "$@"
