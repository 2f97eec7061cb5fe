#!/bin/bash
# lifecycle.sh has-started|wait-to-stop SECONDS: a pod's startup probe and its preStop hook. They
# keep a rollout or a drain from taking a second replica down, each for SECONDS at most.
set -uo pipefail
limit=$2

# health CHECK [CURL_FLAG...]: prints "ok" or the reasons. The certificate does not name loopback.
health() {
  curl --silent --insecure --noproxy '*' --max-time 2 "${@:2}" "$HEALTH_URL/$1"
}

has_started() {
  local reasons mark waited
  reasons=$(health ready)
  echo "$reasons"
  [[ $reasons != ok ]] || return 0
  [[ $(health serving) == ok ]] || return 1
  # The folder outlives the container, so the name has the start time of the server.
  mark=$TMPDIR/serving-$(cut -d ' ' -f 22 /proc/1/stat)
  [[ -e $mark ]] || touch "$mark"
  waited=$((EPOCHSECONDS - $(stat -c %Y "$mark")))
  # While another node stays down, clients need this one, and the budget allows no eviction anyway.
  [[ $waited -ge $limit || ($waited -ge 10 && $reasons == *"nodes down"*) ]]
}

# The second lookup tells a deleted service from a failure of DNS.
is_uninstalled() {
  ! getent hosts "$HEADLESS_SERVICE" && getent hosts kubernetes.default.svc
}

# Pods that are deleted together would all see a whole cluster, so each has its own moment to look.
sleep_until_turn() {
  local turn=4 round=20 ordinal=${POD_NAME##*-}
  sleep $((round - (EPOCHSECONDS - ordinal * turn) % round))
}

wait_to_stop() {
  local reasons="it may not wait" unresolved=0
  # Time for the proxies to take the pod out of the service.
  sleep 3
  while ((SECONDS < limit)); do
    # A node that does not serve is part of no majority.
    health serving --fail --retry 3 --retry-all-errors || return 0
    sleep_until_turn
    reasons=$(health ready)
    [[ $reasons != ok ]] || return 0
    if is_uninstalled; then ((++unresolved < 2)) || return 0; else unresolved=0; fi
  done
  echo "stopping although the cluster is not known to be whole: $reasons" >&2
  return 1
}

case $1 in
  has-started) has_started ;;
  wait-to-stop) wait_to_stop > /dev/null ;;
  *) exit 2 ;;
esac
