#!/bin/bash
# roll.sh [KUBECTL_OPTION...]: restarts the pods of kindred.yaml one at a time, which applies a
# changed manifest or secret. It evicts them, so the disruption budget holds each restart back until
# the cluster is whole. It can be interrupted and run again.
set -euo pipefail

kubectl=(kubectl "$@")
namespace=$("${kubectl[@]}" get statefulset kindred -o 'jsonpath={.metadata.namespace}')
replicas=$("${kubectl[@]}" get statefulset kindred -o 'jsonpath={.spec.replicas}')

# pod_field POD PATH: empty while there is no such pod.
pod_field() {
  "${kubectl[@]}" get pod "$1" --ignore-not-found -o "jsonpath={$2}"
}

evict() {
  local eviction="{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"$1\"}}"
  local path="/api/v1/namespaces/$namespace/pods/$1/eviction" answer told=
  until answer=$("${kubectl[@]}" create --raw "$path" -f - <<< "$eviction" 2>&1); do
    [[ $answer == "$told" ]] || echo "$1: $answer" >&2
    told=$answer
    [[ $answer == *TooManyRequests* ]] || return 1
    sleep 1
  done
}

# is_replaced POD OLD_UID
is_replaced() {
  local uid
  uid=$(pod_field "$1" .metadata.uid)
  [[ -n $uid && $uid != "$2" && $(pod_field "$1" '.status.conditions[?(@.type=="Ready")].status') == True ]]
}

for ((ordinal = replicas - 1; ordinal >= 0; ordinal--)); do
  pod=kindred-$ordinal
  old_uid=$(pod_field "$pod" .metadata.uid)
  evict "$pod"
  echo "$pod: restarting"
  until is_replaced "$pod" "$old_uid"; do sleep 1; done
  echo "$pod: ready"
done
