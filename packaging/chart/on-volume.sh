#!/usr/bin/env bash
# Usage: on-volume.sh RELEASE NODE-ID CLAIM[,CLAIM...] ARGUMENT...
#
# Runs kraftd with the ARGUMENTs in a new pod, which has the image, the settings and the volume of one controller.
# The first volume claim is mounted at /backups, and any other read-only at /claims/CLAIM.
# Prints the output, and exits with the code of kraftd.
# Works in the namespace of the current context. See docs/containers.md.
set -euo pipefail

if (($# < 4)) || [[ ! $2 =~ ^[0-9]+$ ]]; then
  sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2
  exit 2
fi
declare -r release=$1
IFS=, read -ra claims <<<"$3"
declare -ri node=$((10#$2)) start_seconds=300
shift 3

# The machine is empty if the controller has no pod.
machine=$(kubectl get pods --output 'jsonpath={.items[*].spec.nodeName}' \
  --selector "app.kubernetes.io/name=kraftd,app.kubernetes.io/instance=$release,apps.kubernetes.io/pod-index=$node")
declare -a values=(--set "maintenance.node=$node" --set-literal "maintenance.claim=${claims[0]}" --set-string "maintenance.machine=$machine")
for ((other = 1; other < ${#claims[@]}; other++)); do
  values+=(--set-literal "maintenance.otherClaims[$((other - 1))]=${claims[other]}")
done
declare -i index=0
for argument; do
  values+=(--set-literal "maintenance.args[$index]=$argument")
  index+=1
done

installed=$(helm get values "$release" --all --output yaml)
manifest=$(helm template "$release" "$(dirname "$0")" --values - "${values[@]}" --show-only templates/maintenance.yaml <<<"$installed")

# A pod would wait for a missing claim without a word.
for claim in $(sed -n 's/.*claimName: "\{0,1\}\([^",}]*\).*/\1/p' <<<"$manifest"); do
  if ! kubectl get persistentvolumeclaim "$claim" >/dev/null; then
    echo "The claim $claim is needed. If it is a controller's, see \"Restore\" in docs/containers.md." >&2
    exit 1
  fi
done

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
