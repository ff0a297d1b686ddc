#!/usr/bin/env bash
# Usage: on-volume.sh RELEASE NODE-ID CLAIM ARGUMENT...
#
# Runs kraftd with the ARGUMENTs in a new pod, which has the image, the settings and the volume of one controller.
# The volume claim CLAIM is mounted at /backups. Prints the output, and exits with the code of kraftd.
# Works in the namespace of the current context. See docs/containers.md.
set -euo pipefail

if (($# < 4)) || [[ ! $2 =~ ^[0-9]+$ ]]; then
  sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi
declare -r release=$1 claim=$3
declare -ri node=$((10#$2)) start_seconds=300
shift 3

# The machine is empty if the controller has no pod.
machine=$(kubectl get pods --output 'jsonpath={.items[*].spec.nodeName}' \
  --selector "app.kubernetes.io/name=kraftd,app.kubernetes.io/instance=$release,apps.kubernetes.io/pod-index=$node")
declare -a values=(--set "maintenance.node=$node" --set-literal "maintenance.claim=$claim" --set-string "maintenance.machine=$machine")
declare -i index=0
for argument; do
  values+=(--set-literal "maintenance.args[$index]=$argument")
  index+=1
done

installed=$(helm get values "$release" --all --output yaml)
manifest=$(helm template "$release" "$(dirname "$0")" --values - "${values[@]}" --show-only templates/maintenance.yaml <<<"$installed")
pod=$(kubectl create --filename - --output name <<<"$manifest")
trap 'kubectl delete "$pod" >/dev/null' EXIT

status() { kubectl get "$pod" --output "jsonpath={.status.$1}"; }
while true; do
  phase=$(status phase)
  if [[ $phase == Succeeded || $phase == Failed ]]; then
    break
  elif [[ $phase == Pending ]] && ((SECONDS > start_seconds)); then
    echo "$pod has not started within $start_seconds s:" >&2
    kubectl events --for "$pod" >&2
    exit 1
  fi
  sleep 1
done
kubectl logs "$pod"
code=$(status 'containerStatuses[0].state.terminated.exitCode')
exit "${code:-1}"
