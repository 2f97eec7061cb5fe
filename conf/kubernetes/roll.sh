#!/bin/bash
# roll.sh [KUBECTL_OPTION...]: restarts the pods of kindred.yaml one at a time, which applies a
# changed secret. It first waits until all pods are ready and no rollout is under way.
set -euo pipefail

kubectl "$@" rollout status statefulset/kindred
kubectl "$@" rollout restart statefulset/kindred
kubectl "$@" rollout status statefulset/kindred
